using KvStore.Client;

namespace KvStore.AkkaPersistence;

/// <summary>Reads the events of one tag. <see cref="EventScripts"/> adds and removes them.</summary>
internal sealed class TagIndex(Store store, string tag)
{
    private static readonly KvScript Read = new($$"""
        local found = redis.call(
          'ZRANGEBYSCORE', KEYS[1], '(' .. ARGV[2], ARGV[3], 'WITHSCORES', 'LIMIT', 0, {{Page.MaxItems}})
        local events, size = {}, 0
        for i = 1, #found, 2 do
          local number, id = string.match(found[i], '^([0-9]+):(.+)$')
          local key = ARGV[1] .. '{' .. id .. '}:events'
          local record = redis.call('HGET', key, number)
          if not record then return redis.error_reply('ERR event ' .. number .. ' is missing from ' .. key) end
          events[#events + 1], size = {tonumber(found[i + 1]), id, tonumber(number), record}, size + #id + #record
          if size >= {{Page.MaxBytes}} then break end
        end
        return events
        """);

    private static readonly KvScript Rewind =
        new("return tonumber(redis.call('ZREVRANGE', KEYS[1], ARGV[1], ARGV[1], 'WITHSCORES')[2]) or 0");

    public Task<long> ReadLastOffsetAsync() =>
        store.ReadNumberAsync(["HGET", store.Keys.TagOffsets, KeyLayout.Escape(tag)]);

    /// <summary>Returns the offset that precedes the last <paramref name="count"/> events.</summary>
    public async Task<long> RewindAsync(int count) =>
        (await store.ReadAsync(Rewind, [store.Keys.Tag(tag)], [count]).ConfigureAwait(false)).Integer;

    public async Task<Page<StoredEvent>> ReadAsync(long after, long last)
    {
        var reply = await store.ReadAsync(Read, [store.Keys.Tag(tag)], [store.Keys.Prefix, after, last])
            .ConfigureAwait(false);
        StoredEvent[] events =
        [
            .. reply.Items.Select(static item => item.Items).Select(static parts => new StoredEvent(
                parts[0].Integer, KeyLayout.Unescape(parts[1].ToString()), parts[2].Integer, parts[3].Bytes.ToArray())),
        ];
        return new(events, events is [.., var end] ? end.Offset : last);
    }
}
