using System.Runtime.InteropServices;
using KvStore.Core.Binary;
using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.LogItems;

/// <summary>The deadline that a renewal replaced, or the value that it wrote again.</summary>
/// <param name="NameHash">The hash of the storage key of the deadline entry, or of the value.</param>
/// <param name="Version">The version that the renewal wrote.</param>
/// <param name="Replaced">The version of the write that had set the deadline or value.</param>
/// <param name="DeadlineMs">The replaced deadline in Unix milliseconds; 0 for none, and for a value.</param>
[StructLayout(LayoutKind.Auto)]
public readonly record struct RenewalNote(ulong NameHash, VersionStamp Version, VersionStamp Replaced, long DeadlineMs);

/// <summary>
/// The changes to the history of renewals that a replay cannot derive from mutations.
/// <code>
///   item  vector count:4 note*
///   note  name-hash:8 version:16 replaced:16 deadline-ms:8
/// </code>
/// </summary>
/// <param name="Replicated">The clocks up to which notes were dropped.</param>
/// <param name="Notes">The notes to add.</param>
public sealed record RenewalsItem(VersionVector Replicated, IReadOnlyList<RenewalNote> Notes) : LogItem
{
    private const int NoteBytes = 48;

    internal static void WriteFields(ByteWriter to, RenewalsItem item)
    {
        to.Vector(item.Replicated);
        to.Int32(item.Notes.Count);
        foreach (var note in item.Notes)
        {
            to.UInt64(note.NameHash);
            to.Version(note.Version);
            to.Version(note.Replaced);
            to.Int64(note.DeadlineMs);
        }
    }

    internal static RenewalsItem ReadFields(ref ByteReader from)
    {
        var (replicated, notes) = (from.Vector(), new RenewalNote[from.Count(NoteBytes)]);
        for (var i = 0; i < notes.Length; i++)
            notes[i] = new(from.UInt64(), from.Version(), from.Version(), from.Int64());
        return new(replicated, notes);
    }
}
