using System.Runtime.CompilerServices;
using KvStore.Core.Storage;

namespace KvStore.Commands.Views;

/// <summary>
/// Finds and sets any number of members of one collection, and checks its type and expiry only once. Meanwhile nothing
/// else may write to the key. Each method throws <see cref="WrongTypeException"/> for a key of another type.
/// </summary>
public ref struct MemberWriter
{
    private const long Unchecked = -1;

    private readonly CollectionsView _view;
    private readonly ReadOnlySpan<byte> _key;
    private long _expiresAtMs = Unchecked;

    internal MemberWriter(CollectionsView view, ReadOnlySpan<byte> key)
    {
        _view = view;
        _key = key;
    }

    /// <summary>The members. They are valid until the next write.</summary>
    public MemberList Members()
    {
        var members = _view.Members(_key);
        _expiresAtMs = members.ExpiresAtMs;
        return members;
    }

    /// <inheritdoc cref="ICollections.TryGet"/>
    public bool TryGet(scoped ReadOnlySpan<byte> member, out EntryView entry)
    {
        if (_view.TryRead(_key, member, out entry))
            return true;
        Check();
        return false;
    }

    /// <inheritdoc cref="ICollections.Set"/>
    public bool Set(scoped ReadOnlySpan<byte> member, scoped ReadOnlySpan<byte> value) =>
        _view.OpenPlain(_key) is { } plain ? plain.Set(member, value) : ReadAndSet(member, value);

    /// <inheritdoc cref="ICollections.Add"/>
    public void Add(scoped ReadOnlySpan<byte> member, scoped ReadOnlySpan<byte> value)
    {
        Check();
        _view.Write(_key, member, value, _expiresAtMs);
    }

    /// <summary>Checks the type of the key.</summary>
    public void Check()
    {
        if (_expiresAtMs == Unchecked)
            _expiresAtMs = _view.Check(_key);
    }

    /// <inheritdoc cref="CollectionsView.MembersOrNone"/>
    internal readonly MemberList MembersOrNone() => _view.MembersOrNone(_key);

    [MethodImpl(MethodImplOptions.NoInlining)]
    private bool ReadAndSet(scoped ReadOnlySpan<byte> member, scoped ReadOnlySpan<byte> value)
    {
        var exists = TryGet(member, out var entry);
        _view.Write(_key, member, value, exists ? entry.ExpiresAtMs : _expiresAtMs);
        return !exists;
    }
}
