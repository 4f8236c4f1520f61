using KvStore.Backup.Storage;
using KvStore.History;
using KvStore.History.Replay;

namespace KvStore.Backup.Archive;

/// <summary>The outcome of <c>kv history --verify</c>, which needs no cluster.</summary>
/// <param name="Latest">The moment that was replayed, as <see cref="MomentText"/>; null if none could be.</param>
/// <param name="Keys">The number of its keys.</param>
/// <param name="Faults">The damage, losses and gaps. The history is restorable if there are none.</param>
public sealed record HistoryProof(string? Latest, long Keys, IReadOnlyList<string> Faults)
{
    /// <summary>Reads every snapshot and all of the log, and replays the latest moment into a temporary file.</summary>
    /// <param name="sources">The histories.</param>
    /// <param name="archives">The archives that some of them are in.</param>
    /// <param name="progress">Is told the progress, in words.</param>
    /// <param name="cancellation">Stops the work.</param>
    public static async Task<HistoryProof> RunAsync(
        IReadOnlyList<IHistorySource> sources, IEnumerable<IObjectStore> archives, Action<string>? progress,
        CancellationToken cancellation)
    {
        List<string> faults = [];
        foreach (var archive in archives)
            faults.AddRange(LossesOf(archive, await ArchiveObject.ListAsync(archive, "", cancellation)));
        foreach (var source in sources)
            faults.AddRange(await ReadAllAsync(source, progress, cancellation));
        var (choice, folder) = (new MomentChoice(sources), Directory.CreateTempSubdirectory("kv-verify-"));
        try
        {
            var path = Path.Combine(folder.FullName, "latest.kvb");
            var keys = await MomentBackup.WriteAsync(choice, moment: null, path, progress, cancellation);
            return new(MomentText.Of(choice.Time), keys, faults);
        }
        catch (BackupException error)
        {
            return new(Latest: null, Keys: 0, [.. faults, error.Message]);
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    // A restore does not notice these: it reads only the objects that are listed.
    private static IEnumerable<string> LossesOf(IObjectStore archive, List<ArchiveObject> objects)
    {
        var snapshots = objects.OfType<Piece>().Where(static piece => piece.IsSnapshot)
            .Select(static piece => (piece.Chain, piece.Number)).ToHashSet();
        var lost =
            from mark in objects.OfType<StartMark>()
            where mark.Snapshot != 0 && !snapshots.Contains((mark.Chain, mark.Snapshot))
            select $"{PathOf(mark.Chain.Pieces)}: snapshot {mark.Snapshot} is missing";
        var groups = objects.GroupBy(static found => found.Chain.Group, StringComparer.Ordinal);
        return lost.Concat(groups.SelectMany(group => ArchiveCoverage.Of(group).Gaps.Select(gap =>
            $"{PathOf(group.Key)} has a gap from {Text(gap.FromMs)} to {Text(gap.ToMs)}")));

        string PathOf(string key) => ObjectStore.Combine(archive.Location, key);

        static string Text(long unixMs) => MomentText.Of(DateTimeOffset.FromUnixTimeMilliseconds(unixMs));
    }

    // A restore reads only the snapshots that it needs.
    private static async Task<IEnumerable<string>> ReadAllAsync(
        IHistorySource source, Action<string>? progress, CancellationToken cancellation)
    {
        progress?.Invoke($"reading {source.Name}");
        var survey = new SourceSurvey(new(source, static _ => { }, cancellation), momentMs: null);
        await survey.ReadAsync();
        foreach (var from in survey.Log.Bases.Skip(1))
            await survey.Log.TryAsync(() => survey.Log.ReadSnapshotAsync(from, static _ => { }));
        return survey.Log.Problems.Distinct(StringComparer.Ordinal);
    }
}
