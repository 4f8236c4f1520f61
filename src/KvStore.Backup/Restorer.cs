using System.Text;
using KvStore.Client;
using KvStore.Core.Backup;
using KvStore.Core.Storage;
using KvStore.Core.Versioning;

namespace KvStore.Backup;

/// <summary>
/// Turns a verified backup into pipelines of <c>KVDATA IMPORT</c>, and counts their replies. It does no networking:
/// send each <see cref="NextPipeline"/>, and pass every reply to <see cref="Take"/> in order. Expired entries are left
/// out.
/// </summary>
public sealed class Restorer
{
    /// <summary>Enough to hide the round trip, with replies that fit into the buffers of a connection.</summary>
    private const int CommandsAtOnce = 512;

    /// <summary>Bytes sent at once, give or take a value.</summary>
    private const int BytesAtOnce = 256 * 1024;

    private readonly RestorePlan _plan;
    private readonly long _nowMs;
    private readonly bool _onlyNewer;
    private readonly Queue<(byte[] Name, bool IsDeletion)> _unanswered = new();
    private readonly KeyCounter _restored = new();
    private readonly KeyCounter _skipped = new();
    private readonly KeyCounter _expired = new();
    private byte[] _name = [];
    private bool _isAtEnd;
    private int _deletionsSent;

    // Whether the last reply said to leave out the remaining parts of its string.
    private bool _skipsParts;

    /// <summary>Starts at the first entry.</summary>
    /// <param name="plan">The backup.</param>
    /// <param name="nowMs">The node's time.</param>
    /// <param name="onlyNewer">Has the node skip an entry unless its version in the backup is the latest.</param>
    public Restorer(RestorePlan plan, long nowMs, bool onlyNewer)
    {
        ArgumentNullException.ThrowIfNull(plan);
        (_plan, _nowMs, _onlyNewer) = (plan, nowMs, onlyNewer);
        plan.File.Rewind();
    }

    /// <summary>The keys that were written.</summary>
    public long Restored => _restored.Count;

    /// <summary>The keys of which the node has the same or a later version.</summary>
    public long Skipped => _skipped.Count;

    /// <summary>The keys that had expired.</summary>
    public long Expired => _expired.Count;

    /// <summary>The deletions that removed something.</summary>
    public long Deleted { get; private set; }

    /// <summary>The keys so far. It is capped, because a collection can be both restored and skipped.</summary>
    public long Done => Math.Min(Restored + Skipped + Expired, _plan.Keys);

    /// <summary>The next commands to send; empty at the end of the file.</summary>
    /// <exception cref="BackupException">The file has been damaged since it was verified.</exception>
    public IReadOnlyList<byte[][]> NextPipeline()
    {
        var commands = new List<byte[][]>();
        for (var bytes = 0; commands.Count < CommandsAtOnce && bytes < BytesAtOnce && NextCommand() is { } command;)
        {
            commands.Add(command);
            bytes += command.Sum(static word => word.Length);
            // Its reply decides whether the next part is sent.
            if (command.Length is 5 or 8
                && StorageKey.Parse(command[2]).Collection == KeyType.Chunks
                && !new StringPart(command[3]).IsLast)
                break;
        }
        return commands;
    }

    /// <summary>Counts the reply to the oldest unanswered command.</summary>
    /// <exception cref="BackupException">It is an error.</exception>
    public void Take(Reply reply)
    {
        ArgumentNullException.ThrowIfNull(reply);
        var (name, isDeletion) = _unanswered.Dequeue();
        if (reply.IsError)
        {
            throw new BackupException(
                $"the node refused the key {RestorePlan.Shown(name)} after {Restored} were restored: {reply}");
        }
        if (isDeletion)
        {
            Deleted += reply.Integer;
            return;
        }
        _skipsParts = _onlyNewer && reply.Integer < 0;
        (_onlyNewer && reply.Integer <= 0 ? _skipped : _restored).Add(name);
    }

    private static byte[] Ascii(string text) => Encoding.ASCII.GetBytes(text);

    // A key's deletion is older than its members in the backup. If forced, it must come first or it would remove them.
    // If compared, it must come last or its new version would outdate them.
    private byte[][]? NextCommand() => _onlyNewer ? NextValue() ?? NextDeletion() : NextDeletion() ?? NextValue();

    private byte[][] Import(byte[] name, VersionStamp version, params byte[][] entry)
    {
        byte[][] command = [Ascii("KVDATA"), Ascii("IMPORT"), name, .. entry];
        return _onlyNewer
            ? [.. command, Ascii("NEWER"), Ascii($"{version.Clock}"), Ascii($"{version.Incarnation.Value}")]
            : command;
    }

    private byte[][]? NextDeletion()
    {
        if (_deletionsSent == _plan.Deletions.Count)
            return null;
        var (name, version) = _plan.Deletions[_deletionsSent++];
        _unanswered.Enqueue((name, true));
        return Import(name, version, Ascii("DELETED"));
    }

    private byte[][]? NextValue()
    {
        while (!_isAtEnd && _plan.File.TryRead(out var record))
        {
            var name = BackupKeys.StorageKeyOf(record.Key, _plan.Encoding, ref _name).ToArray();
            if (RestorePlan.HasExpired(record, _nowMs))
            {
                _expired.Add(name);
                continue;
            }
            if (_skipsParts && StorageKey.Parse(name) is { Collection: KeyType.Chunks, Member: not [0, 0, 0, 0] })
                continue;
            _unanswered.Enqueue((name, false));
            return Import(name, record.Version, record.Value.ToArray(), Ascii($"{record.ExpiresAtMs}"));
        }
        _isAtEnd = true;
        return null;
    }
}
