using System.Globalization;
using System.Text;
using KvStore.Client;
using KvStore.Core;
using KvStore.Core.Replication.Messages;

namespace KvStore.Backup.Undo;

/// <summary>The writes that take a cluster back to a moment. They get new versions, as a client's writes do.</summary>
public sealed class UndoPlan : IDisposable
{
    /// <summary>Enough to hide the round trip, with replies that fit into the buffers of a connection.</summary>
    private const int CommandsAtOnce = 512;

    private static readonly byte[][] Import = ["KVDATA"u8.ToArray(), "IMPORT"u8.ToArray()];

    private UndoPlan(KeyDifference keys) => Keys = keys;

    /// <summary>How the keys differ.</summary>
    public KeyDifference Keys { get; }

    /// <summary>The moment's function libraries that are missing or different now.</summary>
    public IReadOnlyList<byte[]> Libraries { get; private init; } = [];

    /// <summary>The moment's search indexes and aliases that are missing or different now.</summary>
    public IReadOnlyList<byte[]> Indexes { get; private init; } = [];

    /// <summary>Takes a backup of the cluster, and compares it with the moment. It changes nothing.</summary>
    /// <param name="moment">The data of the moment.</param>
    /// <param name="cluster">The nodes.</param>
    /// <param name="mode">Selects the writes.</param>
    /// <param name="nowMs">The node's time.</param>
    /// <param name="ownerOf">Gives the group of a range's unpinned keys; null if there is only one group.</param>
    /// <param name="warn">Is told each risk, which is then accepted; null to refuse risks.</param>
    /// <exception cref="BackupException">The moment or the present is uncertain, or the keys do not fit.</exception>
    public static async Task<UndoPlan> MakeAsync(
        MomentCopy moment, BackupCluster cluster, UndoMode mode, long nowMs, Func<int, string>? ownerOf = null,
        Action<string>? warn = null)
    {
        ArgumentNullException.ThrowIfNull(moment);
        // The moment's warnings have its doubt already.
        if (moment.Doubt is not null && mode != UndoMode.Missing && warn is null)
            Refuse(moment.Doubt);
        warn ??= Refuse;
        var path = Path.Combine(moment.Folder, Path.GetRandomFileName());
        using (var run = new BackupRun(cluster, nowMs) { Report = text => moment.Report($"reading the keys: {text}") })
        {
            await BackupFile.WriteAsync(path, run, CancellationToken.None);
            // A key that only seems to be missing would be overwritten, and one that seems unchanged be skipped.
            if (run.Staleness is { } doubt)
                warn($"it is not certain which keys differ: {doubt}");
        }
        using var present = new BackupReader(path);
        var keys = new KeyDifference(moment.Folder, mode, nowMs);
        try
        {
            var past = moment.Plan.File;
            await MomentCopy.OffThePoolAsync(() => keys.Compare(past, present, moment.Filter, ownerOf, moment.Report));
            if (await keys.Growth.FindExcessAsync(cluster) is { } excess)
                warn(excess);
            return new(keys)
            {
                Libraries = Except(past.Libraries, present.Libraries),
                Indexes = Except(past.Indexes, present.Indexes),
            };
        }
        catch
        {
            keys.Dispose();
            throw;
        }
    }

    /// <summary>Writes and deletes the keys.</summary>
    /// <param name="send">Runs a pipeline, and returns its replies, errors included.</param>
    /// <param name="report">Is told the progress, in words.</param>
    /// <exception cref="BackupException">The node refused a write.</exception>
    public async Task WriteKeysAsync(Func<byte[][][], Task<IReadOnlyList<Reply>>> send, Action<string> report)
    {
        ArgumentNullException.ThrowIfNull(send);
        ArgumentNullException.ThrowIfNull(report);
        var done = 0L;
        foreach (var commands in Keys.Blocks.SelectMany(static block => CommandsOf(block.Span).Chunk(CommandsAtOnce)))
        {
            report($"writing: {done} of {Keys.Steps} entries");
            foreach (var (command, reply) in commands.Zip(await send(commands)))
            {
                if (reply.IsError)
                    throw new BackupException($"the node refused the key {RestorePlan.Shown(command[2])}: {reply}");
            }
            done += commands.Length;
        }
    }

    /// <inheritdoc/>
    public void Dispose() => Keys.Dispose();

    private static void Refuse(string risk) =>
        throw new BackupException($"nothing was changed: {risk}; kv restore --force accepts the risk");

    private static byte[][] Except(IReadOnlyList<byte[]> past, IReadOnlyList<byte[]> present) =>
        [.. past.Where(bytes => !present.Any(other => other.AsSpan().SequenceEqual(bytes)))];

    private static List<byte[][]> CommandsOf(ReadOnlySpan<byte> records)
    {
        var commands = new List<byte[][]>();
        while (!records.IsEmpty)
        {
            var record = EntryRecord.Read(ref records, IncarnationId.None);
            var deadline = Encoding.ASCII.GetBytes(record.ExpiresAtMs.ToString(CultureInfo.InvariantCulture));
            commands.Add(record.Kind == RecordKind.Deleted
                ? [.. Import, record.Key.ToArray(), "DELETED"u8.ToArray()]
                : [.. Import, record.Key.ToArray(), record.Value.ToArray(), deadline]);
        }
        return commands;
    }
}
