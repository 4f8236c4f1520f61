using KvStore.Client;

namespace KvStore.AkkaPersistence;

/// <summary>
/// The list of persistence ids. It may be in another group than an id's keys, so an id is added in a commit of its own,
/// before its first write.
/// </summary>
internal sealed class IdIndex(Store store)
{
    private static readonly KvScript Add =
        new("return redis.call('ZADD', KEYS[1], 'NX', redis.call('ZCARD', KEYS[1]) + 1, ARGV[1])");

    private static readonly KvScript Read = new($$"""
        local ids, size = {}, 0
        for i, id in ipairs(redis.call('ZRANGE', KEYS[1], ARGV[1], ARGV[2])) do
          ids[i], size = id, size + #id
          if size >= {{Page.MaxBytes}} then break end
        end
        return ids
        """);

    public Task AddAsync(string id, CancellationToken cancellation) =>
        store.WriteAsync(Add, [store.Keys.Ids], [KeyLayout.Escape(id)], cancellation);

    public Task<long> CountAsync() => store.ReadNumberAsync(["ZCARD", store.Keys.Ids]);

    public async Task<Page<string>> ReadAsync(long after, long last)
    {
        var reply = await store.ReadAsync(Read, [store.Keys.Ids], [after, Math.Min(last, after + Page.MaxItems) - 1])
            .ConfigureAwait(false);
        string[] ids = [.. reply.Items.Select(static id => KeyLayout.Unescape(id.ToString()))];
        return new(ids, ids.Length == 0 ? last : after + ids.Length);
    }
}
