using System.Globalization;
using KvStore.Backup;
using KvStore.Backup.Storage;
using KvStore.Core.Backup;

namespace KvStore.Hosting.Backups;

/// <summary>
/// One node's files in a folder or a bucket, named <c>NODE-DATABASE-TIME.kvb</c>. The database is in the name so that
/// neither a namesake in another cluster nor a cluster that has lost data deletes these files.
/// </summary>
internal sealed class BackupFolder(IObjectStore store, string node, ulong database)
{
    private const string TimeFormat = "yyyyMMdd'T'HHmmss'Z'";

    private readonly string _prefix = $"{Uri.EscapeDataString(node)}-{database:x16}-";

    public string PathAt(DateTimeOffset time) => ObjectStore.Combine(store.Location, NameAt(time));

    /// <summary>The times of the backups, newest first. Those after now are from a wrong clock, and ignored.</summary>
    public async Task<DateTimeOffset[]> ListAsync(DateTimeOffset now, CancellationToken cancellation) =>
        [.. (await FindAsync(BackupFormat.Extension, cancellation)).Where(time => time <= now).OrderDescending()];

    /// <summary>Deletes the files that a crash has left unfinished.</summary>
    public async Task DeleteUnfinishedAsync(CancellationToken cancellation)
    {
        foreach (var time in await FindAsync(BackupFormat.Extension + BackupFile.TemporarySuffix, cancellation))
            await store.DeleteAsync(NameAt(time) + BackupFile.TemporarySuffix, cancellation);
    }

    /// <summary>Keeps so many backups up to the one just taken.</summary>
    public async Task PruneAsync(int keep, DateTimeOffset takenAt, CancellationToken cancellation)
    {
        foreach (var time in (await ListAsync(takenAt, cancellation)).Skip(keep))
            await store.DeleteAsync(NameAt(time), cancellation);
    }

    private string NameAt(DateTimeOffset time) =>
        _prefix + time.UtcDateTime.ToString(TimeFormat, CultureInfo.InvariantCulture) + BackupFormat.Extension;

    private async Task<List<DateTimeOffset>> FindAsync(string suffix, CancellationToken cancellation)
    {
        var times = new List<DateTimeOffset>();
        foreach (var file in await store.ListAsync(_prefix, cancellation))
        {
            if (DateTimeOffset.TryParseExact(
                file.Key[_prefix.Length..], $"{TimeFormat}'{suffix}'", CultureInfo.InvariantCulture,
                DateTimeStyles.AssumeUniversal, out var time))
                times.Add(time);
        }
        return times;
    }
}
