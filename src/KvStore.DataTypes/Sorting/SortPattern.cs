using System.Buffers;
using KvStore.Commands.Execution;
using KvStore.Commands.Views;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;

namespace KvStore.DataTypes.Sorting;

/// <summary>
/// The argument of BY or GET, which finds a value for each element:
/// <code>
/// pattern = "#"                               the element itself
///         | prefix "*" suffix                 the string at the key with the element in place of the first "*"
///         | prefix "*" suffix "->" field      a field of the hash at that key
/// </code>
/// Anything else finds nothing.
/// </summary>
internal readonly struct SortPattern
{
    private readonly byte[] _text;
    private readonly int _star;
    private readonly int _keyEnd;

    public SortPattern(ReadOnlySpan<byte> text)
    {
        _text = text.ToArray();
        _star = text.IndexOf((byte)'*');
        var arrow = _star + 1 + text[(_star + 1)..].IndexOf("->"u8);
        _keyEnd = arrow > _star && arrow + 2 < text.Length ? arrow : text.Length;
    }

    /// <summary>The pattern <c>#</c>.</summary>
    public static SortPattern Element { get; } = new("#"u8);

    public bool NamesKeys => _star >= 0;

    /// <summary>The work of finding one value, for the <see cref="WorkLimit"/>.</summary>
    public long Steps => 1 + (_text.Length / WorkLimit.BytesPerStep);

    /// <summary>Whether every key that a pattern can name is in the sorted key's slot, or pinned with it.</summary>
    public static bool StaysWithKey(ref readonly CommandContext context, ReadOnlySpan<byte> pattern)
    {
        var star = pattern.IndexOf((byte)'*');
        return star < 0 || context.Facts.PrefixStaysWith(context.Keyspace.Database, pattern[..star], context[1]);
    }

    /// <summary>Finds an element's value, valid until the next write. A key of another type has none.</summary>
    /// <param name="keyspace">The database to read.</param>
    /// <param name="element">The element.</param>
    /// <param name="key">A buffer for the key's name.</param>
    /// <param name="value">The value; empty if there is none.</param>
    public bool TryFind(IKeyspace keyspace, byte[] element, ArrayBufferWriter<byte> key, out StoredString value)
    {
        value = default;
        if (_text is [(byte)'#'])
        {
            value = new(element, expiresAtMs: 0);
            return true;
        }
        if (!TryWriteKey(element, key))
            return false;
        var isString = keyspace.TryGet(key.WrittenSpan, out var text, out var type);
        if (_keyEnd == _text.Length)
        {
            value = text;
            return isString;
        }
        if (type != KeyType.Hash
            || !keyspace.Collections(type).TryGet(key.WrittenSpan, _text.AsSpan(_keyEnd + 2), out var field))
            return false;
        value = new(field.Value, expiresAtMs: 0);
        return true;
    }

    /// <summary>The storage key of an element's value; null if the pattern names none.</summary>
    public byte[]? NameOf(int database, ReadOnlySpan<byte> element, ArrayBufferWriter<byte> key)
    {
        if (!TryWriteKey(element, key))
            return null;
        return _keyEnd == _text.Length
            ? new StorageKey(database, key.WrittenSpan).ToArray()
            : new StorageKey(database, key.WrittenSpan, KeyType.Hash, _text.AsSpan(_keyEnd + 2)).ToArray();
    }

    private bool TryWriteKey(ReadOnlySpan<byte> element, ArrayBufferWriter<byte> key)
    {
        if (!NamesKeys)
            return false;
        key.ResetWrittenCount();
        key.Write(_text.AsSpan(0, _star));
        key.Write(element);
        key.Write(_text.AsSpan((_star + 1).._keyEnd));
        return key.WrittenCount <= RequestLimits.LongestKeyBytes;
    }
}
