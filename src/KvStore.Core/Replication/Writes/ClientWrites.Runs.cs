using KvStore.Core.Storage;
using KvStore.Core.Storage.Runs;
using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Writes;

/// <content>Writes many members of one collection, with one mutation for each <see cref="MemberRun"/>.</content>
public sealed partial class ClientWrites
{
    /// <summary>So many single deletions take a few milliseconds.</summary>
    public const int SinglesPerSlice = 2_000;

    /// <summary>A run of so many deletions takes about a millisecond.</summary>
    private const int RunMembersPerSlice = 4_000;

    // Runs are long, because each further one writes the pages of a hashed set again.
    private const int RunsPerLogItem = 4;

    /// <summary>The most members that a trim may delete in one step. A larger one runs in slices.</summary>
    public int MembersTrimmedAtOnce =>
        WritesRuns(_context.Settings.TrimSliceMembers) ? _context.Settings.TrimSliceMembers : SinglesPerSlice;

    /// <summary>The members in each of those slices.</summary>
    public int MembersPerSlice => Math.Min(MembersTrimmedAtOnce, RunMembersPerSlice);

    /// <summary>Whether a batch of so many members would be written in runs.</summary>
    public bool WritesRuns(int members) => members >= _context.Settings.LeastRunMembers;

    /// <summary>Begins a batch of values or of deletions, which the caller must dispose.</summary>
    public MemberBatch NewBatch(KeyType type, EntryKind kind) =>
        new(type, kind, _context.LongestAtomicBytes / RunsPerLogItem);

    /// <summary>Sets or deletes the members of a batch. Those to delete must exist, and cannot be fields.</summary>
    /// <param name="key">The key of the collection.</param>
    /// <param name="batch">The members.</param>
    /// <param name="expiresAtMs">When the values expire, in Unix milliseconds; 0 for never.</param>
    public void Write(StorageKey key, MemberBatch batch, long expiresAtMs = 0)
    {
        ArgumentNullException.ThrowIfNull(batch);
        var prefix = key.As(batch.Type).ToArray();
        for (var i = 0; i < batch.Runs; i++)
        {
            if (!WritesRuns(batch.Count) || !MemberRun.Supports(batch.Type))
                WriteEach(new(prefix, new(VersionStamp.None, batch.Kind, expiresAtMs, batch.RunAt(i))));
            else if (batch.Kind == EntryKind.Value)
                WriteRun(new(prefix, StampValue(prefix, batch.RunAt(i), expiresAtMs)));
            else
                DeleteRun(prefix, batch.RunAt(i));
        }
    }

    /// <summary>Sets the members of another group's run, under a new version.</summary>
    internal void SetAll(in MemberRun run)
    {
        if (WritesRuns(run.Count))
            WriteRun(new(run.Prefix, StampValue(run.Prefix, run.Shared.Value, run.Shared.ExpiresAtMs)));
        else
            WriteEach(run);
    }

    private void WriteEach(in MemberRun run)
    {
        for (var member = run.Read(); member.MoveNext();)
        {
            if (run.Shared.Kind == EntryKind.Value)
                Set(member.Key, member.Entry.Value, run.Shared.ExpiresAtMs);
            else
                Delete(member.Key);
        }
    }

    private void DeleteRun(ReadOnlySpan<byte> prefix, ReadOnlySpan<byte> members)
    {
        WriteRun(new(prefix, new(NextStamp(), EntryKind.Deleted, 0, members)));
        ResetIfEmpty(prefix, _contents.Keyspace.RuleOf(prefix));
    }

    private void WriteRun(in MemberRun run)
    {
        var replaced = _contents.Write(run);
        if (_peers.HasMembers && !Scope.IsDrafting)
            _contents.Conflicts.Remember(run.Prefix, run.Shared.Version, replaced);
        Queue(EntryRecord.Of(run, replaced));
    }
}
