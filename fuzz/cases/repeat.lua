-- Runs the command in ARGV[2..] ARGV[1] times, with the number of the call in the place of @i.
for i = 1, ARGV[1] do
  local w = {} -- the words of one call
  for j = 2, #ARGV do
    w[j-1] = ARGV[j]:gsub('@i', i)
  end
  redis.pcall(unpack(w))
end
