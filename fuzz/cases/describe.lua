-- Returns a line for each key: its name, type, expiry time and content, in an order that does not depend on a hash table.
-- The names are short because each step that reads the data carries this text.
local out = {}
for _, k in ipairs(KEYS) do
  -- r runs a command on the key, whose type is t and whose value is v.
  local function r(c, ...) return redis.pcall(c, k, ...) end
  local t, v = r('type').ok, ''
  if t == 'string' then
    v = r('get')
  elseif t == 'list' then
    v = r('lrange', 0, -1)
  elseif t == 'set' then
    v = r('smembers')
    table.sort(v)
  elseif t == 'zset' then
    v = r('zrange', 0, -1, 'withscores')
  elseif t == 'hash' then
    v = r('hkeys')
    table.sort(v)
    -- A server without HPEXPIRETIME returns an error, which unpacks to nothing.
    v = {v, r('hmget', unpack(v)), {unpack(r('hpexpiretime', 'fields', #v, unpack(v)))}}
  elseif t == 'stream' then
    -- Elements 7 to 12 of XINFO STREAM are last-generated-id, max-deleted-entry-id and entries-added.
    v = {r('xrange', '-', '+'), redis.pcall('xinfo', 'groups', k), unpack(redis.call('xinfo', 'stream', k), 7, 12)}
    for _, g in ipairs(v[2]) do
      for _, p in ipairs(r('xpending', g[2], '-', '+', 99)) do
        v[#v+1] = {p[1], p[2], p[4]} -- the id, the consumer and the deliveries, without the idle time
      end
    end
  end
  v = cjson.encode(v)
  if #v > 600 then
    v = redis.sha1hex(v):sub(1, 8)
  end
  -- The time is rounded, because MIGRATE sends a time to live.
  out[#out+1] = table.concat({k, t, math.floor(r('pexpiretime') / 1e5), v}, ' ')
end
return out
