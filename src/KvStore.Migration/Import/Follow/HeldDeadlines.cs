using KvStore.Client;
using KvStore.DataTypes.Hashes;
using KvStore.Migration.Connections;
using KvStore.Migration.Errors;

namespace KvStore.Migration.Import.Follow;

/// <summary>
/// Only the source may expire a key or field, because its renewal may still be in the stream. So deadlines are stored
/// far in the future until the switch. A shift keeps their order, and moves with RENAME, COPY and KEEPTTL.
/// </summary>
internal static class HeldDeadlines
{
    /// <summary>1,115 years: half the range of a field's deadline.</summary>
    public const long ShiftMs = 1L << 45;

    private const int KeysPerPage = 1000;

    /// <summary>Few, because a page is read of every hash among <see cref="KeysPerPage"/> keys at once.</summary>
    private const int FieldsPerPage = 200;

    /// <summary>The deadline to store for one of the source.</summary>
    public static long Hold(long unixMs) =>
        unixMs < ShiftMs ? Math.Min(Math.Max(unixMs, 1) + ShiftMs, FieldArguments.MaxDeadlineMs - 1)
        : !IsHeld(unixMs) ? unixMs
        : throw new FailedException(
            $"the source has the expiry time {unixMs}; kv reserves the years 3084 to 4199, so change it there");

    /// <summary>The source's deadline for a stored one.</summary>
    public static long Real(long storedMs) => IsHeld(storedMs) ? storedMs - ShiftMs : storedMs;

    /// <summary>Gives all keys and fields their real deadlines. It can be repeated after a failure.</summary>
    public static async Task ReleaseAsync(FollowTarget target, Action<long> onProgress)
    {
        var done = 0L;
        foreach (var database in await target.Connection.ListDatabasesAsync())
        {
            await target.AskAsync("SELECT", database);
            KvValue cursor = "0";
            do
            {
                var page = (await target.AskAsync("SCAN", cursor, "COUNT", KeysPerPage)).Items;
                cursor = page[0].Value;
                KvValue[] keys = [.. page[1].Items.Select(static key => key.Value)];
                await ReleaseKeysAsync(commands => target.AskAllAsync(commands), keys, hasFieldDeadlines: true);
                onProgress(done += page[1].Items.Count);
            }
            while (cursor.ToString() != "0");
        }
        await target.AskAsync("SELECT", 0);
    }

    // A field's later deadline is reduced to the maximum, which therefore stands for itself.
    private static bool IsHeld(long unixMs) => unixMs is >= ShiftMs and < FieldArguments.MaxDeadlineMs;

    /// <summary>Gives keys of the selected database, and their fields, their real deadlines.</summary>
    /// <returns>The keys that had a held one.</returns>
    public static async Task<KvValue[]> ReleaseKeysAsync(
        Func<IEnumerable<KvValue[]>, Task<Reply[]>> askAll, KvValue[] keys, bool hasFieldDeadlines)
    {
        var types = await askAll(keys.Select(static key => (KvValue[])["TYPE", key]));
        var hashes = keys.Where((_, i) => hasFieldDeadlines && types[i].ToString() == "hash");
        var released = await ReleaseFieldsAsync(askAll, hashes);
        var times = await askAll(keys.Select(static key => (KvValue[])["PEXPIRETIME", key]));
        var held = keys.Zip(times).Where(static pair => IsHeld(pair.Second.Integer)).ToList();
        await askAll(held.Select(static pair => (KvValue[])["PEXPIREAT", pair.First, pair.Second.Integer - ShiftMs]));
        return [.. released.Union(held.Select(static pair => pair.First))];
    }

    private static async Task<HashSet<KvValue>> ReleaseFieldsAsync(
        Func<IEnumerable<KvValue[]>, Task<Reply[]>> askAll, IEnumerable<KvValue> hashes)
    {
        HashSet<KvValue> released = [];
        var scans = hashes.Select(static key => (Key: key, Cursor: "0")).ToList();
        while (scans.Count > 0)
        {
            var pages = await askAll(
                scans.Select(static s => (KvValue[])["HSCAN", s.Key, s.Cursor, "COUNT", FieldsPerPage, "NOVALUES"]));
            var found = scans.Zip(pages, static (scan, page) => (scan.Key, Fields: page.Items[1].Items))
                .Where(static hash => hash.Fields.Count > 0).ToList();
            var times = await askAll(found.Select(static hash => (KvValue[])
                ["HPEXPIRETIME", hash.Key, "FIELDS", hash.Fields.Count, .. hash.Fields.Select(static f => f.Value)]));
            await askAll(found.SelectMany((hash, i) => hash.Fields.Zip(times[i].Items)
                .Where(static pair => IsHeld(pair.Second.Integer))
                .Select(pair => (KvValue[])
                    ["HPEXPIREAT", hash.Key, pair.Second.Integer - ShiftMs, "FIELDS", 1, pair.First.Value])));
            released.UnionWith(found.Where((_, i) => times[i].Items.Any(static time => IsHeld(time.Integer)))
                .Select(static hash => hash.Key));
            scans = scans.Zip(pages, static (scan, page) => (scan.Key, Cursor: page.Items[0].ToString()))
                .Where(static scan => scan.Cursor != "0").ToList();
        }
        return released;
    }
}
