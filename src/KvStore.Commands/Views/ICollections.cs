using KvStore.Core.Replication.Writes;
using KvStore.Core.Storage;
using KvStore.Core.Storage.Documents;
using KvStore.Core.Storage.Runs;
using KvStore.Core.Versioning;

namespace KvStore.Commands.Views;

/// <summary>
/// The collections of one type in one database. Each member is an entry with its own version, so nodes that write
/// different members at the same time both keep theirs. Call it on the store's turn only. Every method but
/// <see cref="Replace"/> throws <see cref="WrongTypeException"/> for a key of another type, and then writes nothing.
/// </summary>
public interface ICollections
{
    /// <summary>How many members a collection has; 0 if the key does not exist.</summary>
    int Count(ReadOnlySpan<byte> key);

    /// <summary>
    /// The members in the order of their type; none if the key does not exist. Valid until the next write.
    /// </summary>
    MemberList Members(ReadOnlySpan<byte> key);

    /// <summary>Prepares to set several members.</summary>
    MemberWriter Open(ReadOnlySpan<byte> key);

    /// <summary>A faster way to set the first of so many members under an unused key; null if there is none.</summary>
    NewCollection? Create(ReadOnlySpan<byte> key, int members);

    /// <summary>A faster way to make one write to an existing collection; null if there is none.</summary>
    PlainCollection? OpenPlain(ReadOnlySpan<byte> key);

    /// <summary>Finds a member. Its value is valid until the next write.</summary>
    bool TryGet(ReadOnlySpan<byte> key, ReadOnlySpan<byte> member, out EntryView entry);

    /// <summary>Sets a member, which expires with the others. True if it is new.</summary>
    bool Set(ReadOnlySpan<byte> key, ReadOnlySpan<byte> member, ReadOnlySpan<byte> value);

    /// <summary>As <see cref="Set"/>, without the lookup, for a member that the caller knows to be new.</summary>
    void Add(ReadOnlySpan<byte> key, ReadOnlySpan<byte> member, ReadOnlySpan<byte> value);

    /// <summary>
    /// Deletes a member, whose name may point into the keyspace; false if there is none. The collection ends with its
    /// last member, which uncovers a value that had lost a conflict with it. Deleting the key instead would also delete
    /// members that other nodes have added meanwhile.
    /// </summary>
    bool Delete(ReadOnlySpan<byte> key, ReadOnlySpan<byte> member);

    /// <inheritdoc cref="Core.Replication.Writes.ClientWrites.DeleteUnlessChanged"/>
    void DeleteUnlessChanged(ReadOnlySpan<byte> key, ReadOnlySpan<byte> member, VersionStamp seen);

    /// <summary>Opens an existing JSON document for reading in place; null unless it is large.</summary>
    OpenDocument? ReadDocument(ReadOnlySpan<byte> key);

    /// <summary>Changes a JSON document that this command has read.</summary>
    void PatchDocument(ReadOnlySpan<byte> key, Patch patch);

    /// <summary>Deletes the members in a range of ranks of a set, sorted set, list or stream.</summary>
    void DeleteRange(ReadOnlySpan<byte> key, int first, int count, bool isDescending = false);

    /// <inheritdoc cref="ClientWrites.WritesRuns"/>
    bool WritesRuns(int members);

    /// <summary>Begins a batch of values or deletions, which the caller must dispose.</summary>
    MemberBatch NewBatch(EntryKind kind = EntryKind.Value);

    /// <summary>Begins a batch for <see cref="Replace"/>, which is charged to the request as it grows.</summary>
    MemberBatch NewReplacement();

    /// <summary>Writes a batch. Members to delete must exist, and cannot be fields of a hash.</summary>
    void Write(ReadOnlySpan<byte> key, MemberBatch members);

    /// <summary>The deadline of an existing field of a hash, in Unix milliseconds; 0 for none.</summary>
    long DeadlineOf(ReadOnlySpan<byte> key, ReadOnlySpan<byte> field);

    /// <summary>Copies the names and deadlines of the fields that have one, in the order of the members.</summary>
    IReadOnlyList<(byte[] Field, long DeadlineMs)> Deadlines(ReadOnlySpan<byte> key);

    /// <summary>
    /// Gives an existing field of a hash a deadline, until it is set again; 0 for none. A past time deletes it.
    /// </summary>
    void SetDeadline(ReadOnlySpan<byte> key, ReadOnlySpan<byte> field, long deadlineMs);

    /// <summary>Visits all members by name, in the order of their type.</summary>
    /// <param name="key">The collection; nothing is visited if it does not exist.</param>
    /// <param name="visitor">Must not write.</param>
    void Visit<TVisitor>(ReadOnlySpan<byte> key, ref TVisitor visitor)
        where TVisitor : IEntryVisitor, allows ref struct;

    /// <summary>Replaces a key of any type with a collection.</summary>
    /// <param name="key">The key.</param>
    /// <param name="members">At least one, each with its value.</param>
    /// <param name="expiresAtMs">When it expires, in Unix milliseconds; 0 for never.</param>
    void Replace(ReadOnlySpan<byte> key, MemberBatch members, long expiresAtMs);
}
