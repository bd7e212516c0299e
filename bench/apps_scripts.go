package main

// jobOptions is the MessagePack form of {"name": "resize", "tries": 5, "keep": 1000}.
const jobOptions = "\x83\xa4name\xa6resize\xa5tries\x05\xa4keep\xcd\x03\xe8"

// appScripts are the scripts that the rows of [appGroups] call, by name.
var appScripts = map[string]string{
	// The next three are a job queue in the manner of BullMQ. Each job is a hash whose key the script derives
	// from the queue's name, and each change of its state is an event in a stream.

	// KEYS: counter, waiting, events. ARGV: prefix, options, payload, time.
	"enqueue": `
local options = cmsgpack.unpack(ARGV[2])
local number = redis.call('INCR', KEYS[1])
redis.call('HSET', ARGV[1] .. number, 'name', options.name, 'options', cjson.encode(options),
  'payload', ARGV[3], 'created', ARGV[4])
redis.call('LPUSH', KEYS[2], number)
redis.call('XADD', KEYS[3], 'MAXLEN', '~', 10000, '*', 'job', number, 'state', 'waiting')
return number`,

	// KEYS: waiting, running, events. ARGV: prefix, time.
	"start": `
local number = redis.call('LMOVE', KEYS[1], KEYS[2], 'RIGHT', 'LEFT')
if not number then
  return false
end
local key = ARGV[1] .. number
redis.call('SET', key .. ':owner', 'worker', 'PX', 60000)
redis.call('HINCRBY', key, 'tries', 1)
redis.call('HSET', key, 'started', ARGV[2])
redis.call('XADD', KEYS[3], 'MAXLEN', '~', 10000, '*', 'job', number, 'state', 'running')
return {number, redis.call('HGETALL', key)}`,

	// KEYS: running, finished, events. ARGV: prefix, job, time. Only the latest finished jobs are kept.
	"finish": `
local key = ARGV[1] .. ARGV[2]
if redis.call('DEL', key .. ':owner') + redis.call('LREM', KEYS[1], -1, ARGV[2]) ~= 2 then
  return 0
end
local options = cjson.decode(redis.call('HGET', key, 'options'))
redis.call('HSET', key, 'finished', ARGV[3], 'result', options.name)
redis.call('ZADD', KEYS[2], ARGV[3], ARGV[2])
if redis.call('ZCARD', KEYS[2]) > options.keep then
  redis.call('DEL', ARGV[1] .. redis.call('ZPOPMIN', KEYS[2])[1])
end
redis.call('XADD', KEYS[3], 'MAXLEN', '~', 10000, '*', 'job', ARGV[2], 'state', 'finished')
return 1`,

	// KEYS: schedule, queue. ARGV: time. It queues the recurring jobs that are due, which are due again at once.
	"schedule": `
local jobs = redis.call('ZRANGE', KEYS[1], 0, ARGV[1], 'BYSCORE')
for _, job in ipairs(jobs) do
  redis.call('LPUSH', KEYS[2], job)
  redis.call('ZADD', KEYS[1], ARGV[1], job)
end
redis.call('LTRIM', KEYS[2], 0, 4999)
return #jobs`,

	// KEYS: lock. ARGV: owner.
	"release": `
if redis.call('GET', KEYS[1]) ~= ARGV[1] then
  return 0
end
return redis.call('DEL', KEYS[1])`,

	// KEYS: bucket. ARGV: tokens a second, capacity, time.
	"bucket": `
local capacity, time = tonumber(ARGV[2]), tonumber(ARGV[3])
local state = redis.call('HMGET', KEYS[1], 'level', 'time')
local level, granted = capacity, 0
if state[1] then
  local seconds = math.max(time - tonumber(state[2]), 0) / 1000
  level = math.min(tonumber(state[1]) + seconds * tonumber(ARGV[1]), capacity)
end
if level >= 1 then
  level, granted = level - 1, 1
end
redis.call('HSET', KEYS[1], 'level', level, 'time', time)
redis.call('EXPIRE', KEYS[1], 3600)
return {granted, math.floor(level)}`,

	// ARGV: n. It takes 10 n steps of arithmetic, and returns n if the result is right.
	"arithmetic": `
local n, sum = tonumber(ARGV[1]), 0
for i = 0, 10 * n - 1 do
  sum = sum + (i * 7 + 3) % 10
end
return sum / 45`,

	// ARGV: n. It builds a table of n records, and returns how many it finds again by name.
	"tables": `
local records, byName, found = {}, {}, 0
for i = 1, tonumber(ARGV[1]) do
  records[#records + 1] = {name = 'item:' .. i, position = i}
end
for _, record in ipairs(records) do
  byName[record.name] = record.position
end
for name, position in pairs(byName) do
  if records[position].name == name then
    found = found + 1
  end
end
return found`,

	// ARGV: a JSON array of objects. It changes one, and returns the length of the new text.
	"recode": `
local items = cjson.decode(ARGV[1])
items[#items].stock = items[#items].stock - 1
return string.len(cjson.encode(items))`,
}
