using KvStore.Client;

namespace KvStore.AkkaPersistence;

/// <summary>The scripts on the events of one persistence id, whose hash is <c>KEYS[1]</c>.</summary>
internal static class EventScripts
{
    /// <summary>The reply of <see cref="Append"/> if the records are stored, now or by an earlier attempt.</summary>
    public const long Stored = -2;

    /// <summary>The reply of <see cref="Append"/> if the id is new, and must be listed first.</summary>
    public const long Unlisted = -1;

    private const string Tags = """
        local prefix, id = ARGV[1], ARGV[2]
        local function tags(record) return string.gmatch(string.match(record, '^[^\n]*'), '[^ ]+') end
        local function member(number) return string.format('%d:', number) .. id end
        """;

    // The number is derived, because storing it would double the mutations of an append.
    private const string Highest = """
        local deleted, unused = unpack(redis.call('HMGET', KEYS[1], 'deleted', 'highest'))
        local highest = deleted and deleted + redis.call('HLEN', KEYS[1]) - (unused and 2 or 1)
        """;

    /// <summary>Returns the highest number, or 0. It fails if someone has removed a record from the middle.</summary>
    public static readonly KvScript ReadHighest = new($$"""
        {{Highest}}
        if not highest then return 0 end
        local hasLast = highest == tonumber(deleted) or redis.call('HEXISTS', KEYS[1], highest) == 1
        if hasLast and redis.call('HEXISTS', KEYS[1], highest + 1) == 0 then return highest end
        return redis.error_reply('ERR an event is missing from ' .. KEYS[1])
        """);

    /// <summary>
    /// Appends records if they directly follow the highest number, and otherwise returns that number. A record names
    /// its writer, so an equal one is a repeat. With tags, <c>KEYS[2]</c> has their offsets; declaring it makes a write
    /// without a pin fail before it begins. An error does not roll a script back, so each tag's commands first run
    /// with arguments that have no effect.
    /// </summary>
    public static readonly KvScript Append = new($$"""
        {{Tags}}
        local STORED, UNLISTED = -2, -1
        local listed, previous, count = ARGV[3] == '1', tonumber(ARGV[4]) - 1, #ARGV - 4
        {{Highest}}
        if not highest then
          if not listed then return UNLISTED end
        elseif highest ~= previous then
          return redis.call('HGET', KEYS[1], previous + count) == ARGV[#ARGV] and STORED or highest
        end
        if KEYS[2] then
          for i = 1, count do
            for tag in tags(ARGV[4 + i]) do
              redis.call('ZADD', prefix .. 'tag:' .. tag, 'XX', 0, '')
              redis.call('HINCRBY', KEYS[2], tag, 0)
            end
          end
        end
        if not highest then redis.call('HSET', KEYS[1], 'deleted', previous) end
        for i = 1, count do redis.call('HSET', KEYS[1], previous + i, ARGV[4 + i]) end
        if KEYS[2] then
          for i = 1, count do
            for tag in tags(ARGV[4 + i]) do
              redis.call('ZADD', prefix .. 'tag:' .. tag, redis.call('HINCRBY', KEYS[2], tag, 1), member(previous + i))
            end
          end
        end
        return STORED
        """);

    /// <summary>Returns the number before the page's first record, and the records.</summary>
    public static readonly KvScript Read = new($$"""
        local after = math.max(tonumber(ARGV[1]), tonumber(redis.call('HGET', KEYS[1], 'deleted')) or 0)
        local records, size = {}, 0
        for number = after + 1, math.min(tonumber(ARGV[2]), after + {{Page.MaxItems}}) do
          local record = redis.call('HGET', KEYS[1], number)
          if not record then return redis.error_reply('ERR event ' .. number .. ' is missing from ' .. KEYS[1]) end
          records[#records + 1], size = record, size + #record
          if size >= {{Page.MaxBytes}} then break end
        end
        return {after, records}
        """);

    /// <summary>Deletes one page, even in a full store, and returns the number up to which all are deleted.</summary>
    public static readonly KvScript Delete = new($$"""
        #!lua flags=allow-oom,allow-cross-slot-keys
        {{Tags}}
        local deleted, numbers, size = tonumber(redis.call('HGET', KEYS[1], 'deleted')), {}, 0
        while deleted < tonumber(ARGV[3]) and #numbers < {{Page.MaxItems}} and size < {{Page.MaxBytes}} do
          deleted = deleted + 1
          local record = redis.call('HGET', KEYS[1], deleted) or ''
          for tag in tags(record) do redis.call('ZREM', prefix .. 'tag:' .. tag, member(deleted)) end
          numbers[#numbers + 1], size = deleted, size + #record
        end
        if #numbers > 0 then
          redis.call('HDEL', KEYS[1], unpack(numbers))
          redis.call('HSET', KEYS[1], 'deleted', deleted)
        end
        return deleted
        """);
}
