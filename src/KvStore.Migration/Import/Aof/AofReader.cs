using KvStore.Client;
using KvStore.Migration.Import.Records;

namespace KvStore.Migration.Import.Aof;

/// <summary>
/// Reads the commands of an append-only file, from the stream's position. A crash may have cut it at any byte.
/// <code>
/// log     = { "#" annotation LF | blank | command }
/// command = "*" count CRLF, { "$" length CRLF, bytes, CRLF }
/// </code>
/// </summary>
internal sealed class AofReader(Stream file)
{
    private readonly long _length = file.Length;

    /// <summary>The offset of the last command, or of the torn one.</summary>
    public long Start { get; private set; }

    /// <summary>True once the file has ended inside a command.</summary>
    public bool IsTorn { get; private set; }

    /// <summary>The next whole command; null at the end.</summary>
    /// <exception cref="DamagedInputException">The bytes cannot be the start of a command.</exception>
    public KvValue[]? Read()
    {
        if (IsTorn || !SkipAnnotations())
            return null;
        try
        {
            var count = ReadNumber('*');
            // The count may be damaged, so it reserves no memory.
            List<KvValue> words = [];
            while (words.Count < count)
                words.Add(ReadWord());
            return count > 0 ? [.. words] : throw Damaged("a command");
        }
        catch (EndOfStreamException)
        {
            IsTorn = true;
            return null;
        }
    }

    private bool SkipAnnotations()
    {
        for (var isInside = false; file.Position < _length;)
        {
            var next = Next();
            // An editor may have added an empty line.
            if (!isInside && next is ' ' or '\t' or '\r' or '\n')
                continue;
            if (!isInside && next != '#')
            {
                Start = --file.Position;
                return true;
            }
            isInside = next != '\n';
        }
        return false;
    }

    private byte[] ReadWord()
    {
        var length = ReadNumber('$');
        var word = length <= _length - file.Position ? new byte[length] : throw new EndOfStreamException();
        file.ReadExactly(word);
        ReadLineEnd(Next());
        return word;
    }

    private int ReadNumber(char type)
    {
        if (Next() != type)
            throw Damaged($"'{type}'");
        var (number, next) = (0L, Next());
        do
        {
            number = (10 * number) + (next - '0');
            if (!char.IsAsciiDigit(next) || number > Array.MaxLength)
                throw Damaged("a length");
            next = Next();
        }
        while (char.IsAsciiDigit(next));
        ReadLineEnd(next);
        return (int)number;
    }

    private void ReadLineEnd(char first)
    {
        if (first != '\r' || Next() != '\n')
            throw Damaged("CRLF, which an editor or a copy in text mode may have changed");
    }

    private char Next() => file.ReadByte() is >= 0 and var next ? (char)next : throw new EndOfStreamException();

    private DamagedInputException Damaged(string expected) => DamagedInputException.AtByte(
        file.Position - 1, $"expected {expected}; the file is damaged, so repair a copy with redis-check-aof --fix");
}
