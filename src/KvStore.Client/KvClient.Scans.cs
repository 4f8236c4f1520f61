using System.Runtime.CompilerServices;

namespace KvStore.Client;

/// <content>Walks over all keys, the fields of a hash, or the members of a set.</content>
public sealed partial class KvClient
{
    /// <summary>
    /// Walks over the keys, while others write. One that is there throughout is returned at least once, and maybe more
    /// often.
    /// </summary>
    /// <param name="pattern">What names must look like, as <c>user:*</c>; all unless it is given.</param>
    /// <param name="pageSize">About how many keys the node looks at for each answer.</param>
    /// <param name="cancellation">Ends the walk.</param>
    public async IAsyncEnumerable<KvValue> ScanAsync(
        KvValue pattern = default,
        int pageSize = 1000,
        [EnumeratorCancellation] CancellationToken cancellation = default)
    {
        await foreach (var page in PagesAsync(["SCAN"], pattern, pageSize, cancellation).ConfigureAwait(false))
        {
            foreach (var key in page)
                yield return key.Value;
        }
    }

    /// <summary>Walks over the fields of a hash, as <see cref="ScanAsync"/> does over keys.</summary>
    public async IAsyncEnumerable<KeyValuePair<KvValue, KvValue>> HashScanAsync(
        KvValue key,
        KvValue pattern = default,
        int pageSize = 1000,
        [EnumeratorCancellation] CancellationToken cancellation = default)
    {
        await foreach (var page in PagesAsync(["HSCAN", key], pattern, pageSize, cancellation).ConfigureAwait(false))
        {
            for (var i = 0; i + 1 < page.Count; i += 2)
                yield return new(page[i].Value, page[i + 1].Value);
        }
    }

    /// <summary>Walks over the members of a set, as <see cref="ScanAsync"/> does over keys.</summary>
    public async IAsyncEnumerable<KvValue> SetScanAsync(
        KvValue key,
        KvValue pattern = default,
        int pageSize = 1000,
        [EnumeratorCancellation] CancellationToken cancellation = default)
    {
        await foreach (var page in PagesAsync(["SSCAN", key], pattern, pageSize, cancellation).ConfigureAwait(false))
        {
            foreach (var member in page)
                yield return member.Value;
        }
    }

    private async IAsyncEnumerable<IReadOnlyList<Reply>> PagesAsync(
        KvValue[] command, KvValue pattern, int pageSize, [EnumeratorCancellation] CancellationToken cancellation)
    {
        KvValue[] match = pattern.IsNull ? [] : ["MATCH", pattern];
        KvValue cursor = "0";
        var connections = Volatile.Read(ref _connections);
        while (true)
        {
            var page = await Read([.. command, cursor, .. match, "COUNT", pageSize], Whole, cancellation)
                .ConfigureAwait(false);
            yield return page.Items[1].Items;
            cursor = page.Items[0].Value;
            // Another node knows nothing of this one's cursors, so the walk begins anew there.
            if (connections != Volatile.Read(ref _connections))
                cursor = "0";
            else if (cursor == "0")
                yield break;
            connections = Volatile.Read(ref _connections);
        }
    }
}
