using KvStore.Protocol.Resp;

namespace KvStore.Commands.Execution;

/// <summary>Which arguments of a command are keys.</summary>
/// <param name="First">The position of the first key; 0 when the command takes none.</param>
/// <param name="Last">The position of the last key; negative counts from the end.</param>
/// <param name="Step">The distance from one key to the next.</param>
public readonly record struct KeyPositions(int First, int Last, int Step)
{
    /// <summary>The command takes no key.</summary>
    public static KeyPositions NoKey => default;

    /// <summary>The first argument is the key.</summary>
    public static KeyPositions OneKey => new(1, 1, 1);

    /// <summary>All arguments are keys.</summary>
    public static KeyPositions AllKeys => new(1, -1, 1);

    /// <summary>Keys and values alternate.</summary>
    public static KeyPositions KeysAndValues => new(1, -1, 2);

    /// <summary>The keys after the count at <paramref name="index"/>; none if it is not a count that fits.</summary>
    public static KeyPositions Counted(RequestArguments arguments, int index)
    {
        if (index >= arguments.Count)
            return NoKey;
        if (!AsciiInteger.TryParse(arguments[index], out var count))
            return NoKey;
        if (count <= 0 || count >= arguments.Count - index)
            return NoKey;
        return new(index + 1, index + (int)count, 1);
    }

    /// <summary>How many keys a command of <paramref name="count"/> arguments has, the name included.</summary>
    public int Count(int count)
    {
        var last = Last < 0 ? count + Last : Math.Min(Last, count - 1);
        return First == 0 || last < First ? 0 : ((last - First) / Step) + 1;
    }

    /// <summary>
    /// True when argument <paramref name="index"/> of <paramref name="count"/> is a key; 0 is the command's name.
    /// </summary>
    public bool Contains(int index, int count)
    {
        if (First == 0 || index < First)
            return false;
        var last = Last < 0 ? count + Last : Last;
        return index <= last && (index - First) % Step == 0;
    }
}

/// <summary>The keys of one call of a command. Enumerates their indexes, the fixed ones first.</summary>
internal struct CommandKeys(KeyPositions @fixed, KeyPositions movable, int count)
{
    private KeyPositions _positions = @fixed;

    /// <summary>The index of the key among the arguments.</summary>
    public int Current { get; private set; }

    /// <summary>Whether the current key is one of the movable ones.</summary>
    public bool IsMovable { get; private set; }

    public readonly CommandKeys GetEnumerator() => this;

    public bool MoveNext()
    {
        Current = Current == 0 ? _positions.First : Current + _positions.Step;
        if (Current < count && _positions.Contains(Current, count))
            return true;
        if (IsMovable)
            return false;
        (_positions, IsMovable, Current) = (movable, true, 0);
        return MoveNext();
    }
}
