using System.Globalization;
using KvStore.Backup.Storage;
using KvStore.Core.Log;

namespace KvStore.Backup.Archive;

/// <summary>
/// An object of an archive. A chain is one node's unbroken log with its snapshots, and has a single writer. A key never
/// gets other contents. Marks are empty, and have their own folder so that listing them is cheap.
/// <code>
///   CLUSTER/GROUP/CHAIN/log.NUMBER.OFFSET.LENGTH             CHAIN = NODE-RANDOM-TIME
///   CLUSTER/GROUP/CHAIN/snapshot.NUMBER.OFFSET.LENGTH
///   CLUSTER/GROUP/marks/CHAIN/start.TIME.SNAPSHOT.SEGMENT
///   CLUSTER/GROUP/marks/CHAIN/end.TIME.SEGMENT.OFFSET
/// </code>
/// </summary>
internal closed record ArchiveObject(ChainId Chain)
{
    public const string Marks = "marks";

    public abstract string Key { get; }

    /// <summary>Lists the objects under a prefix. Other keys are ignored, and so are never deleted.</summary>
    public static async Task<List<ArchiveObject>> ListAsync(
        IObjectStore store, string prefix, CancellationToken cancellation) =>
    [
        .. from stored in await store.ListAsync(prefix, cancellation)
           let parsed = Parse(stored.Key)
           where parsed?.Key == stored.Key
           select parsed,
    ];

    private static ArchiveObject? Parse(string key)
    {
        if (key.Split('/') is not [_, .., var name, var file] path || file.Split('.') is not [var kind, _, _, _] words)
            return null;
        var (first, second, third) = (Number(words[1]), Number(words[2]), Number(words[3]));
        var dash = name.LastIndexOf('-');
        if (dash < 0)
            return null;
        var group = string.Join('/', path[..^(kind is "start" or "end" ? 3 : 2)]) + "/";
        var chain = new ChainId(group, name[..dash], Number(name[(dash + 1)..]));
        return kind switch
        {
            "log" or "snapshot" => new Piece(chain, kind == "snapshot", first, second, third),
            "start" => new StartMark(chain, first, second, third),
            "end" => new EndMark(chain, first, new(second, third)),
            _ => null,
        };

        // Anything else gives another key, which the caller rejects.
        static long Number(string text) =>
            long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : 0;
    }
}

/// <summary>Names a chain by its group's prefix, its uploader, and the time when it was created.</summary>
internal sealed record ChainId(string Group, string Uploader, long CreatedMs)
{
    public string Pieces => $"{Group}{Uploader}-{CreatedMs}/";

    public string Marks => $"{Group}{ArchiveObject.Marks}/{Uploader}-{CreatedMs}/";
}

/// <summary>A range of a file's bytes. Pieces may overlap, after a retry or a merge.</summary>
internal sealed record Piece(ChainId Chain, bool IsSnapshot, long Number, long Offset, long Length)
    : ArchiveObject(Chain)
{
    public override string Key => $"{FilePrefix}{Offset}.{Length}";

    public string FilePrefix => $"{Chain.Pieces}{(IsSnapshot ? "snapshot" : "log")}.{Number}.";

    public string File => IsSnapshot ? LogFormat.SnapshotName(Number) : LogFormat.SegmentName(Number);

    public long End => Offset + Length;
}

/// <summary>
/// Moments from this time on can be restored from this complete snapshot and the log from this segment. Snapshot 0
/// stands for the empty database at the log's beginning.
/// </summary>
internal sealed record StartMark(ChainId Chain, long TimeMs, long Snapshot, long Segment) : ArchiveObject(Chain)
{
    public override string Key => $"{Chain.Marks}start.{TimeMs}.{Snapshot}.{Segment}";
}

/// <summary>The chain has the log up to this position, where its synced part ended at this time.</summary>
internal sealed record EndMark(ChainId Chain, long TimeMs, LogPosition Position) : ArchiveObject(Chain)
{
    public override string Key => $"{Chain.Marks}end.{TimeMs}.{Position.Segment}.{Position.Offset}";
}
