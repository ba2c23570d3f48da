-- The yardstick beside kv-bench: the same work on Tarantool. C fibers with one operation in flight each
-- share the connections.
--
-- usage: tarantool tarantool_bench.lua SOCKET put|get CLIENTS SECONDS RECORDS VALUE_BYTES CONNECTIONS
-- Prints one JSON object: ops_per_second, p50_us, p99_us.
local clock, fiber, json = require('clock'), require('fiber'), require('json')
local path, work = arg[1], arg[2]
local clients, seconds, records, value_bytes =
    tonumber(arg[3]), tonumber(arg[4]), tonumber(arg[5]), tonumber(arg[6])
local spaces = {}
for connection = 1, tonumber(arg[7]) do
    spaces[connection] = require('net.box').connect(path, {wait_connected = 10}).space.records
    assert(spaces[connection] ~= nil, 'no such space yet')
end

local value = string.rep('v', value_bytes)
local latencies = {}
local begun = clock.monotonic()
local workers = {}
for client = 1, clients do
    workers[client] = fiber.new(function()
        local records_space = spaces[client % #spaces + 1]
        repeat
            local key, asked = 'key-' .. math.random(records), clock.monotonic()
            if work == 'put' then
                records_space:replace{key, value}
            else
                records_space:get(key)
            end
            table.insert(latencies, clock.monotonic() - asked)
        until clock.monotonic() - begun >= seconds
    end)
    workers[client]:set_joinable(true)
end
for _, worker in pairs(workers) do
    local done, why = worker:join()
    if not done then error(tostring(why)) end
end
local took = clock.monotonic() - begun
table.sort(latencies)
local function percentile(share) return latencies[math.ceil(#latencies * share)] * 1e6 end
print(json.encode{ops_per_second = #latencies / took, p50_us = percentile(0.5), p99_us = percentile(0.99)})
os.exit(0)
