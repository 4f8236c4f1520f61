using KvStore.Commands.Values.Rdb;
using KvStore.Commands.Views.Settings;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Views.Types;

/// <summary>
/// Everything that commands on keys of any type need to know about one type of collection. Its family implements
/// this. Expiry, copying, deletion, eviction, replication and backups work on members alone, and need nothing here.
/// </summary>
internal abstract class CollectionType
{
    /// <summary>The tag in the storage keys of its members.</summary>
    public abstract KeyType Type { get; }

    /// <summary>Its name for TYPE and SCAN.</summary>
    public abstract ReadOnlySpan<byte> Name { get; }

    /// <summary>
    /// The event for a member that a peer, or a command without an entry in <see cref="Events"/>, wrote.
    /// </summary>
    public abstract KeyEvent MemberWritten { get; }

    /// <summary>As <see cref="MemberWritten"/>, for a member that was removed.</summary>
    public abstract KeyEvent MemberRemoved { get; }

    /// <summary>
    /// The keyspace events of its commands, by command name. A command whose events depend on its arguments, or that
    /// has several, calls <c>CommandContext.Notify</c> instead.
    /// </summary>
    public abstract IEnumerable<(string Command, CommandEvents Events)> Events { get; }

    /// <summary>Whether writing or deleting this member can end the wait of a blocking command.</summary>
    public virtual bool CanEndWait(ReadOnlySpan<byte> member) => true;

    /// <summary>The encoding that Redis would use for these members, for OBJECT ENCODING.</summary>
    public abstract ReadOnlySpan<byte> EncodingOf(MemberList members, EncodingLimits limits);

    /// <summary>Replies to DUMP with the <see cref="DumpPayload"/> of an existing key.</summary>
    public abstract void Dump(IKeyspace keyspace, ReadOnlySpan<byte> key, ReplyWriter reply);

    /// <summary>Reads a value for RESTORE. Returns null, and reads nothing, if it is of another type.</summary>
    /// <param name="format">How the value is encoded.</param>
    /// <param name="input">The value. Fail it if it is malformed.</param>
    /// <param name="budget">Charge it for all memory that the value takes.</param>
    public abstract DumpedMembers? ReadDump(DumpFormat format, ref ByteCursor input, DumpBudget budget);
}

/// <summary>A collection that was read from a dump.</summary>
/// <param name="All">Its members.</param>
/// <param name="Unsupported">
/// Why it cannot be stored here although Redis or Valkey can store it; otherwise null.
/// </param>
internal sealed record DumpedMembers(List<(byte[] Name, byte[] Value)> All, string? Unsupported = null)
{
    /// <summary>The fields of a hash that have a deadline, in Unix milliseconds.</summary>
    public List<(byte[] Field, long DeadlineMs)> Deadlines { get; } = [];
}
