using System.Runtime.CompilerServices;
using KvStore.Core.Storage.Pages;

namespace KvStore.Core.Storage.Sets;

/// <summary>
/// Reads the members of a page with their storage keys, whose common start it encodes only once. A member's spans are
/// valid until the next one is read.
/// </summary>
internal unsafe ref struct PageReader
{
    private readonly MemberCodec _codec;
    private readonly PageView _page;
    private readonly ref byte[] _name;
    private readonly int _prefixLength;
    private readonly long _mark;
    private byte* _next;

    public PageReader(EntryPlace first, MemberCodec codec, ref byte[] name)
    {
        var owner = StorageKey.Parse(Record.Key(first.Key));
        (_codec, _page, _mark) = (codec, first.Members, codec.Scratch.Mark);
        _name = ref name;
        _prefixLength = StorageKey.WritePrefix(owner.Database, owner.Key, first.Type, ref name);
        _next = _page.Start + first.Offset;
    }

    /// <summary>Reads the next member; false at the end of the page.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public bool TryRead(out ReadOnlySpan<byte> name, out EntryView entry)
    {
        _codec.Scratch.Release(_mark);
        if (_next >= _page.End)
        {
            name = default;
            entry = default;
            return false;
        }
        var length = _codec.WriteName(_page, _next, ref _name, _prefixLength);
        name = _name.AsSpan(0, length);
        entry = _codec.EntryOf(_page, MemberCodec.HeaderOf(_page, _next));
        _next += _page.MemberAt((int)(_next - _page.Start)).Length;
        return true;
    }
}
