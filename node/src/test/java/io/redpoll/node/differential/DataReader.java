package io.redpoll.node.differential;

import io.redpoll.node.differential.Outcome.KeyState;
import io.redpoll.testing.Reply;
import java.util.HashMap;
import java.util.Map;

/// Reads all data of a server in one request.
///
/// A key is described by an array of its type, its expiry time and its value. Sets and hashes are sorted, a hash field
/// comes with its expiry time, and a stream with its groups, consumers and pending entries.
final class DataReader {
    /// The servers are started with this many databases.
    static final int DATABASES = 3;

    /// Lua cannot return an integer near 2^63, so later times and greater delivery counts are shown as 2^53.
    static final String SCRIPT = """
            local function capped(value)
              if type(value) == 'table' then
                for i, item in ipairs(value) do value[i] = capped(item) end
              end
              return type(value) == 'number' and math.min(value, 2^53) or value
            end
            local read = {
              string = function(key) return redis.call('GET', key) end,
              list = function(key) return redis.call('LRANGE', key, 0, -1) end,
              set = function(key) return redis.call('SMEMBERS', key) end,
              zset = function(key) return redis.call('ZRANGE', key, 0, -1, 'WITHSCORES') end,
              stream = function(key) return capped(redis.call('XINFO', 'STREAM', key, 'FULL', 'COUNT', 0)) end,
              array = function(key)
                local all = redis.call('ARSCAN', key, 0, '18446744073709551614')
                for _, element in ipairs(all) do element[1] = tostring(element[1]) end
                return {all, tostring(redis.call('ARNEXT', key))}
              end,
              hash = function(key)
                local fields, all = redis.call('HGETALL', key), {}
                for i = 1, #fields, 2 do
                  local expiry = redis.call('HPEXPIRETIME', key, 'FIELDS', 1, fields[i])[1]
                  all[#all + 1] = {fields[i], fields[i + 1], math.min(expiry, 2^53)}
                end
                return all
              end
            }
            local all = {}
            for database = 0, %d do
              redis.call('SELECT', database)
              for _, key in ipairs(redis.call('KEYS', '*')) do
                local kind = redis.call('TYPE', key).ok
                local expiry = math.min(redis.call('PEXPIRETIME', key), 2^53)
                all[#all + 1] = {database, key, {kind, expiry, read[kind](key)}}
              end
            end
            return all
            """.formatted(DATABASES - 1);

    private DataReader() {}

    /// @param reply the result of [#SCRIPT]
    static Map<KeyState, Reply> parse(Reply reply) {
        if (!reply.hasItems()) {
            throw new AssertionError("cannot read the data: " + reply);
        }
        var data = new HashMap<KeyState, Reply>();
        for (var entry : reply.items()) {
            var parts = entry.items();
            data.put(new KeyState(parts.get(0).text(), parts.get(1).text()), ReplyRules.ofData(parts.get(2)));
        }
        return data;
    }
}
