using KvStore.Core.Storage;
using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Returning;

/// <summary>
/// Decides whether a held write or the loaded keyspace is later, for a <see cref="Merge"/>. It writes nothing.
/// </summary>
internal sealed class MergePrecedence(ReplicaContext context, Contents contents, Cutoffs cutoffs)
{
    private Keyspace Keyspace => contents.Keyspace;

    /// <summary>
    /// Whether a version in the keyspace wins over a held one. The higher version wins, except that an unseen write
    /// always wins over a copy that an earlier merge has made (<see cref="Cutoffs.IsCopy"/>).
    /// </summary>
    public bool IsLater(VersionStamp here, VersionStamp held) =>
        here > held && !(cutoffs.IsUnseen(held) && cutoffs.IsCopy(here));

    /// <summary>Whether the entry with exactly this name, which may be a tombstone, wins over a held version.</summary>
    public bool HasLaterEntry(ReadOnlySpan<byte> name, VersionStamp held) =>
        Keyspace.TryGet(name, out var own) && IsLater(own.Version, held);

    /// <summary>Whether the newest write that affects a name wins over a held version.</summary>
    public bool HasLaterWrite(ReadOnlySpan<byte> name, VersionStamp held) =>
        IsLater(Keyspace.NewestVersion(name), held);

    /// <summary>Whether a held value has lost to a later write.</summary>
    public bool IsSuperseded(in HeldWrite write)
    {
        var name = write.Name.Span;
        if (!HasLaterWrite(name, write.Version))
            return false;
        return StorageKey.NamesMember(name) || IsStringSuperseded(name, write.Version);
    }

    /// <summary>The write with the deadlines that the majority has set since, where those apply to it.</summary>
    public HeldWrite WithLaterDeadlines(in HeldWrite write) =>
        write with { Key = KeyDeadlineOf(write), Field = FieldDeadlineOf(write) };

    /// <summary>The names and versions of the live members of a key whose versions are wanted.</summary>
    public List<HeldWrite> MembersOf(ReadOnlySpan<byte> key, Func<VersionStamp, bool> isWanted)
    {
        var members = new Members(key.ToArray(), contents.Live.TypeOfCollection(key), isWanted);
        contents.Live.VisitMembers(key, ref members);
        return members.Found;
    }

    private bool IsStringSuperseded(ReadOnlySpan<byte> key, VersionStamp held)
    {
        if (Keyspace.Flushes.Of(key) > held || HasLaterEntry(key, held))
            return true;
        // Only live members count: later removals from a collection do not undo the string that has replaced it.
        return MembersOf(key, member => IsLater(member, held)).Count > 0;
    }

    private Deadline KeyDeadlineOf(in HeldWrite write)
    {
        var rule = Keyspace.RuleOf(write.Name.Span);
        if (!IsLater(rule.Version, write.Key.Version))
            return write.Key;
        // This replica wrote that renewal while merging, so its high version says nothing about the original order.
        if (rule.Version.Incarnation == context.Identity.Incarnation)
            return write.Key;
        var appliesToValue = rule.Governs(write.Version) || rule.DeadlineMs == 0;
        return appliesToValue ? write.Key with { Ms = rule.DeadlineMs } : write.Key;
    }

    private Deadline FieldDeadlineOf(in HeldWrite write)
    {
        var here = Deadline.OfField(Keyspace, write.Name.Span, write.Version);
        return IsLater(here.Version, write.Field.Version) ? here : write.Field;
    }

    private sealed class Members(byte[] owner, KeyType type, Func<VersionStamp, bool> isWanted) : IEntryVisitor
    {
        public List<HeldWrite> Found { get; } = [];

        public void Visit(ReadOnlySpan<byte> key, in EntryView entry)
        {
            if (!isWanted(entry.Version))
                return;
            var parsed = StorageKey.Parse(owner);
            var name = new StorageKey(parsed.Database, parsed.Key, type, key).ToArray();
            Found.Add(new(EntryKind.Value, name, entry.Version, entry.Version));
        }
    }
}
