using System.Text;
using KvStore.Client;
using KvStore.Migration.Import.Redis;

namespace KvStore.Migration.Import.Follow;

/// <summary>A key whose value or deadlines differ, or that only one side has.</summary>
/// <param name="Name">The key.</param>
/// <param name="Types">Its types on both sides.</param>
/// <param name="MayBeEvicted">Whether one side lacks it, and the source has evicted keys meanwhile.</param>
internal sealed record Difference(byte[] Name, InexactTypes Types, bool MayBeEvicted);

/// <summary>
/// Compares a quiet source with a target that has reached its offset, a page of keys at a time. Keys and fields go on
/// expiring, so those that are due by the source's clock count as absent on both sides.
/// </summary>
internal sealed class Comparison(IQuietSource source, SourceNode target, int maxValueBytes, Action<long> onProgress)
{
    public const string Forbidden = "--finish cannot compare contents, because the source's user may not read them; "
        + "give it +@read +@connection ~*";

    private static readonly byte[] CheckpointKey = Encoding.ASCII.GetBytes(Checkpoint.Key);

    private long _compared;

    /// <summary>Tells the follower's own keys in database 0, which are not compared.</summary>
    public Predicate<byte[]> IsBookkeeping { get; init; } = static key => key.AsSpan().SequenceEqual(CheckpointKey);

    /// <summary>The documents so far that are equal only because the target has rounded their numbers.</summary>
    public long RoundedDocuments { get; private set; }

    public static async Task<bool> MayReadAsync(SourceNode node) => !Array.Exists(
        await node.SendAllAsync(
        [
            ["SELECT", 0], ["SCAN", 0], ["EXISTS", CheckpointKey], ["PTTL", CheckpointKey], ["GET", CheckpointKey],
        ]),
        static reply => reply.IsError);

    /// <summary>The name of a library that differs; null if none does, or the source does not list them.</summary>
    public async Task<string?> FindLibraryAsync()
    {
        if (await source.Node.TryAsync("FUNCTION", "LIST", "WITHCODE") is not { } listed)
            return null;
        var differing = LibrariesOf(listed).ToHashSet();
        differing.SymmetricExceptWith(LibrariesOf(await target.AskAsync("FUNCTION", "LIST", "WITHCODE")));
        return differing.Select(static library => library.Name).FirstOrDefault();
    }

    /// <summary>The differences in a database, by the page.</summary>
    public async IAsyncEnumerable<List<Difference>> FindKeysAsync(int database)
    {
        await target.SelectAsync(database);
        await foreach (var keys in source.Node.ScanAsync(database))
            yield return await CompareAsync(database, keys);
        await foreach (var keys in target.ScanAsync(database))
            yield return await CompareAsync(database, await AbsentAsync(source.Node, keys));
    }

    /// <summary>Those of the keys that the selected database lacks.</summary>
    public static async Task<byte[][]> AbsentAsync(SourceNode node, byte[][] keys)
    {
        var replies = await node.SendAllAsync(keys.Select(static key => (KvValue[])["EXISTS", key]));
        return [.. keys.Where((_, i) => node.Check(replies[i], "EXISTS").Integer == 0)];
    }

    private static IEnumerable<(string Name, string Code)> LibrariesOf(Reply listed) => listed.Items
        .Select(static library => ($"{library.Find("library_name")}", $"{library.Find("library_code")}"));

    private async Task<List<Difference>> CompareAsync(int database, byte[][] page)
    {
        var keys = Array.FindAll(page, key => database != 0 || !IsBookkeeping(key));
        var (expected, found) = (new DigestSink(maxValueBytes), new DigestSink(maxValueBytes));
        await Task.WhenAll(
            new KeyBatchReader(source.Node, database, expected, HeldDeadlines.Hold).ReadAsync(keys),
            new KeyBatchReader(target, database, found).ReadAsync(keys));
        await Task.WhenAll(expected.AddReferencesAsync(source.Node), found.AddReferencesAsync(target));
        // After both reads, so that this time covers whatever expired between them.
        await source.RequireAsync();
        var nowMs = HeldDeadlines.Hold(source.NowMs);
        onProgress(_compared += keys.Length);
        RoundedDocuments += Math.Max(0, expected.ExactDocuments - found.ExactDocuments);
        List<Difference> differences = [];
        foreach (var key in keys)
        {
            var (original, copy) = (expected.Digests.GetValueOrDefault(key), found.Digests.GetValueOrDefault(key));
            var types = (original?.Type ?? InexactTypes.None) | (copy?.Type ?? InexactTypes.None);
            if (original?.At(nowMs) != copy?.At(nowMs))
                differences.Add(new(key, types, source.HasEvicted && (original is null || copy is null)));
        }
        return differences;
    }
}
