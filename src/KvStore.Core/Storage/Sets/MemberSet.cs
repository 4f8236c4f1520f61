using System.Runtime.InteropServices;
using KvStore.Core.Storage.Pages;

namespace KvStore.Core.Storage.Sets;

/// <summary>
/// The members of one type under one key, packed in its record or as a <see cref="LargeSet"/>. It is valid until the
/// next write to the key. The default value is no set.
/// </summary>
[StructLayout(LayoutKind.Auto)]
internal readonly unsafe struct MemberSet(
    Record* key, LargeSet* large, PackedSets packed, bool isPackedDeadlines = false)
{
    public Record* Key => key;

    /// <summary>Null if it is packed.</summary>
    public LargeSet* Large => large;

    /// <summary>Whether these are the deadline entries of a packed hash.</summary>
    public bool IsPackedDeadlines => isPackedDeadlines;

    public MemberCodec Codec => packed.Codec;

    public bool Exists => key != null;

    public KeyType Type => large != null ? large->Type : Header->Type;

    public int Count => large != null ? large->Sums.Tally.Count : Header->Count;

    /// <inheritdoc cref="MemberTally.Live"/>
    public int Live => large != null ? large->Sums.Tally.Live : Header->Live;

    /// <inheritdoc cref="MemberTally.Expiring"/>
    public int Expiring => IsPlain ? 0 : Sums.Tally.Expiring;

    /// <inheritdoc cref="MemberTally.Lapsed"/>
    public int Lapsed => IsPlain || Live == Count ? 0 : Sums.Tally.Lapsed;

    /// <inheritdoc cref="MemberTally.Missing"/>
    public int Missing => IsPlain || Live == Count ? 0 : Sums.Tally.Missing;

    /// <inheritdoc cref="LargeSet.IsRetired"/>
    public bool IsRetired => large != null && large->IsRetired;

    /// <summary>Whether it has values that were not found to have expired. Deadline entries are none.</summary>
    public bool HasValues =>
        (large == null ? !isPackedDeadlines : !large->IsRetired && large->Type != KeyTypes.FieldDeadline) && Live > 0
        && !IsRemnant;

    /// <summary>
    /// Whether it has only <see cref="StreamParts"/>, which readers wrote while the stream was deleted elsewhere.
    /// Clients do not see it.
    /// </summary>
    public bool IsRemnant =>
        Exists && Type == KeyType.Stream && !IsRetired && Live > 0 && IsPartAt(0) && IsPartAt(Live - 1);

    /// <summary>Those of a packed set take a walk, and are valid until those of another are asked for.</summary>
    public ref readonly MemberSums Sums =>
        ref large != null ? ref large->Sums : ref packed.SumsOf(key, isPackedDeadlines);

    /// <summary>The key's set of the next lower type, which exists after a conflict or until it is collected.</summary>
    public MemberSet Next =>
        large != null && large->Next != null ? new(key, large->Next, packed)
        : isPackedDeadlines && Record.Packed(key)->Count > 0 ? new(key, null, packed)
        : default;

    private PackedHeader* Header => PackedSets.HeaderOf(key, isPackedDeadlines);

    private bool IsPlain => large == null && Header->Extended == 0;

    /// <summary>The members with a value, with their versions, in no promised order.</summary>
    public MemberWalk Values(int step = 1) => isPackedDeadlines
        ? new(Record.DeadlineEntries(key), step > 0 ? 0 : Live - 1, Live, step)
        : new(key, large == null ? null : &large->Names, step > 0 ? 0 : Live - 1, Live, step);

    /// <summary>Makes the bounds of a large set exact. The caller takes the key out of the counts meanwhile.</summary>
    public void Tighten()
    {
        if (large == null)
            return;
        var bounds = MemberBounds.Empty;
        for (var walk = Values(); walk.MoveNext();)
            bounds.Include(walk.Header.Clock, walk.Header.ExpiresAtMs);
        large->Sums.Bounds = bounds;
    }

    // Not by a MemberWalk, which would move the page's hint between a lookup and its write.
    private bool IsPartAt(int rank)
    {
        var page = large == null ? Record.Members(key) : large->Names.AtRank(ref rank)->View;
        var member = page.SkipLive(page.Start, rank);
        return member < page.End && !PackedName.IsEncoded(PageView.HeadOf(member, out _))
            && StreamParts.KindOf(Codec.NameOf(page, member)) is not null;
    }
}
