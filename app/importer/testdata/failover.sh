redis-server --port 7001 --cluster-enabled yes --cluster-node-timeout 20000 --loadmodule ./x.so &
redis-server --port 7002 --cluster-enabled yes &
redis-cli -p 7001 cluster addslotsrange 0 16383
redis-cli -p 7002 cluster meet 198.51.100.7 7001
redis-cli -p 7002 cluster replicate <master-id>
redis-cli -p 7001 set k v
redis-cli -p 7002 cluster failover
redis-cli -c -p 7001 get k
