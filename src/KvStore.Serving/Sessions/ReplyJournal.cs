using System.Buffers.Binary;
using KvStore.Core.Binary;

namespace KvStore.Serving.Sessions;

/// <summary>How a command that has run is answered when it is sent again. A reply has its length instead.</summary>
internal enum KeptAs
{
    /// <summary>With its reply.</summary>
    Reply = 0,

    /// <summary>It runs again, because it concerns its connection or node.</summary>
    Nothing = -1,

    /// <summary>With an error, because its reply is not known.</summary>
    Lost = -2,

    /// <summary>It is a read with a long reply. It runs again, and must give the reply that has this hash.</summary>
    Hash = -3,
}

/// <summary>
/// The replies to consecutive commands of a session that neither its client nor a receipt is known to have.
/// <code>entries = { length or KeptAs 4, reply or hash }</code>
/// </summary>
internal sealed class ReplyJournal(long first)
{
    public const int HashBytes = sizeof(ulong);

    /// <summary>A longer reply is lost, and so are the oldest ones beyond twice as much.</summary>
    public const int MaxReplyBytes = 1024 * 1024;

    private const int RetainedBytes = 16 * 1024;

    private ByteWriter _bytes = new();
    private int _start;

    public long First { get; private set; } = first;

    /// <summary>The number after its last command.</summary>
    public long End { get; private set; } = first;

    public ReadOnlySpan<byte> Entries => _bytes.Bytes[_start..];

    /// <summary>Takes the first entry off some.</summary>
    public static KeptAs Read(scoped ref ReadOnlySpan<byte> entries, out ReadOnlySpan<byte> bytes)
    {
        var head = BinaryPrimitives.ReadInt32LittleEndian(entries);
        var kind = (KeptAs)Math.Min(head, 0);
        bytes = entries.Slice(sizeof(int), kind == KeptAs.Hash ? HashBytes : Math.Max(head, 0));
        entries = entries[(sizeof(int) + bytes.Length)..];
        return kind;
    }

    /// <summary>Adds a command, unless it has been added before. After a gap, the earlier ones are lost.</summary>
    public void Add(long number, KeptAs kind, ReadOnlySpan<byte> bytes = default)
    {
        if (number < End)
            return;
        if (number > End)
            DropBefore(number);
        if (bytes.Length > MaxReplyBytes)
        {
            kind = KeptAs.Lost;
            bytes = default;
        }
        _bytes.Int32(kind == KeptAs.Reply ? bytes.Length : (int)kind);
        _bytes.Rest(bytes);
        End++;
        while (Entries.Length > 2 * MaxReplyBytes)
            DropBefore(First + 1);
    }

    /// <summary>Adds the entries of another journal.</summary>
    public void Add(long number, ReadOnlySpan<byte> entries)
    {
        while (!entries.IsEmpty)
            Add(number++, Read(ref entries, out var bytes), bytes);
    }

    /// <summary>The entries before a command, which is at most <see cref="End"/>.</summary>
    public ReadOnlySpan<byte> Before(long number)
    {
        if (number == End)
            return Entries;
        var rest = Entries;
        for (var at = First; at < number; at++)
            Read(ref rest, out _);
        return Entries[..^rest.Length];
    }

    public void DropBefore(long number)
    {
        if (number >= End)
        {
            _bytes = _bytes.Length > RetainedBytes ? new() : _bytes;
            _bytes.CutTo(0);
            (First, End, _start) = (number, number, 0);
            return;
        }
        _start += Before(number).Length;
        First = Math.Max(First, number);
        if (_start <= _bytes.Length / 2)
            return;
        Entries.CopyTo(_bytes.Bytes);
        _bytes.CutTo(_bytes.Length - _start);
        _start = 0;
    }
}
