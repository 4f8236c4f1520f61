using KvStore.Core.Storage.Pages;
using KvStore.Core.Storage.Sets;

namespace KvStore.Core.Storage;

/// <summary>Is given what this replica's own writes are about to destroy, so that they can be undone.</summary>
internal unsafe interface IUndoLog
{
    /// <summary>An entry is about to be written or removed, whether or not it exists.</summary>
    void OnWriting(Partition partition, ReadOnlySpan<byte> name, EntryPlace place, EntryKind kind);

    /// <summary>A document is about to be patched. The image has the inverse patch as its value.</summary>
    void OnPatching(ReadOnlySpan<byte> name, EntryPlace place, in EntryView image);

    /// <summary>The members and deadline entries in a key's record are about to be removed or unpacked.</summary>
    void OnUnpacking(Record* key, in PageView members);

    /// <summary>A run is about to be merged into a key's only set; null if the key has no members.</summary>
    void OnMerging(Partition partition, ReadOnlySpan<byte> key, LargeSet* set);

    /// <summary>A large set was taken from its key. True if the log will reclaim it or give it back.</summary>
    bool TryKeep(Record* key, LargeSet* set);

    /// <summary>A flush has replaced all contents. The log frees these or puts them back.</summary>
    void OnFlushed(Keyspace.Flushed contents);
}
