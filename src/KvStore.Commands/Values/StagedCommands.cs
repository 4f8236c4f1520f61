using System.Buffers;
using System.Buffers.Binary;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Values;

/// <summary>
/// The commands that <c>KVDATA PUBLISH</c> runs, and the deadlines of a key that is published in parts.
/// <code>
/// commands = { count:4 { length:4 word:length } }      little-endian; count words, the command's name first
/// </code>
/// </summary>
public static class StagedCommands
{
    /// <summary>The most words of one command, as in a request.</summary>
    public const int MaxWords = 1 << 20;

    /// <summary>
    /// The deadline of a key that has only its first part, in the year 9011. Each further part adds a millisecond.
    /// Unlike a separate marker key, it is created and removed atomically with the key.
    /// </summary>
    public const long UnfinishedMs = 222_222_222_222_222;

    private const long MaxParts = 1_000_000;

    /// <summary>Whether a deadline says that its key lacks some of its parts.</summary>
    public static bool IsUnfinished(long deadlineMs) => deadlineMs is >= UnfinishedMs and < UnfinishedMs + MaxParts;

    /// <summary>Begins a command, whose words must follow.</summary>
    public static void WriteCount(IBufferWriter<byte> output, int words)
    {
        ArgumentNullException.ThrowIfNull(output);
        BinaryPrimitives.WriteInt32LittleEndian(output.GetSpan(sizeof(int)), words);
        output.Advance(sizeof(int));
    }

    /// <summary>Adds a word to a command.</summary>
    public static void WriteWord(IBufferWriter<byte> output, scoped ReadOnlySpan<byte> word)
    {
        WriteCount(output, word.Length);
        output.Write(word);
    }

    /// <summary>Reads the next command into a list, which is cleared first. False if it is malformed.</summary>
    public static bool TryRead(scoped ref ReadOnlySpan<byte> rest, ArgumentList words)
    {
        ArgumentNullException.ThrowIfNull(words);
        words.Clear();
        if (!TryReadNumber(ref rest, out var count) || count is 0 or > MaxWords)
            return false;
        while (words.Count < count)
        {
            if (!TryReadNumber(ref rest, out var length) || length > rest.Length)
                return false;
            words.Add(rest[..(int)length]);
            rest = rest[(int)length..];
        }
        return true;
    }

    private static bool TryReadNumber(scoped ref ReadOnlySpan<byte> rest, out uint number)
    {
        if (!BinaryPrimitives.TryReadUInt32LittleEndian(rest, out number))
            return false;
        rest = rest[sizeof(uint)..];
        return true;
    }
}
