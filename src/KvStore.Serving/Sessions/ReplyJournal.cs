using KvStore.Core.Binary;

namespace KvStore.Serving.Sessions;

/// <summary>How a command that has run is answered when it is sent again.</summary>
internal enum KeptAs : byte
{
    /// <summary>With its reply.</summary>
    Reply,

    /// <summary>It is a read with a long reply. It runs again, and must give the reply that has this hash.</summary>
    Hash,

    /// <summary>One group has run its part of the command. The other parts run.</summary>
    Part,

    /// <summary>With an error, because its reply is not known, unless a later entry has it.</summary>
    Lost,

    /// <summary>The same for this command and all before it that have no entry.</summary>
    LostUpTo,

    /// <summary>It runs again, because it concerns its connection or node. It needs no entry.</summary>
    Nothing,
}

/// <summary>
/// Replies to a session's commands that neither its client nor a receipt is known to have. They are in the order in
/// which a group has learned of them, which is not that of their numbers if others run in other groups.
/// <code>entries = { number 8, KeptAs 1, block }</code>
/// </summary>
internal sealed class ReplyJournal
{
    /// <summary>A longer reply is lost, and so are the oldest ones beyond twice as much.</summary>
    public const int MaxReplyBytes = 1024 * 1024;

    private const int RetainedBytes = 16 * 1024;

    private ByteWriter _bytes = new();
    private int _start;

    /// <summary>The number after the highest that it has ever had.</summary>
    public long End { get; private set; }

    public ReadOnlySpan<byte> Entries => _bytes.Bytes[_start..];

    /// <summary>Takes the first entry off some.</summary>
    public static KeptAs Read(scoped ref ReadOnlySpan<byte> entries, out long number, out ReadOnlySpan<byte> bytes)
    {
        var from = ByteReader.OfSpan(entries, "journal of a session");
        (number, var kind) = (from.Number(), (KeptAs)from.Byte());
        bytes = from.Take(from.Count(itemBytes: 1));
        entries = entries[from.Position..];
        return kind;
    }

    public void Add(long number, KeptAs kind, ReadOnlySpan<byte> bytes = default)
    {
        var fits = bytes.Length <= MaxReplyBytes;
        _bytes.Int64(number);
        _bytes.Byte((byte)(fits ? kind : KeptAs.Lost));
        _bytes.Block(fits ? bytes : []);
        End = Math.Max(End, number + 1);
        if (Entries.Length > 2 * MaxReplyBytes)
            LoseOldest();
    }

    /// <summary>Adds the entries of another journal.</summary>
    public void Add(ReadOnlySpan<byte> entries)
    {
        while (!entries.IsEmpty)
        {
            var kind = Read(ref entries, out var number, out var bytes);
            Add(number, kind, bytes);
        }
    }

    /// <summary>Drops the first entries, as long as their numbers are lower.</summary>
    public void DropBefore(long number)
    {
        var rest = number >= End ? [] : Entries;
        for (var next = rest; !next.IsEmpty; rest = next)
        {
            Read(ref next, out var at, out _);
            if (at >= number)
                break;
        }
        DropFirst(Entries.Length - rest.Length);
    }

    public void DropFirst(int bytes)
    {
        _start += bytes;
        if (_start <= _bytes.Length / 2)
            return;
        if (Entries.IsEmpty && _bytes.Length > RetainedBytes)
        {
            (_bytes, _start) = (new(), 0);
            return;
        }
        Entries.CopyTo(_bytes.Bytes);
        _bytes.CutTo(_bytes.Length - _start);
        _start = 0;
    }

    private void LoseOldest()
    {
        var rest = Entries;
        var highest = 0L;
        while (rest.Length > 3 * MaxReplyBytes / 2)
        {
            Read(ref rest, out var number, out _);
            highest = Math.Max(highest, number);
        }
        DropFirst(Entries.Length - rest.Length);
        Add(highest, KeptAs.LostUpTo);
    }
}
