namespace KvStore.Commands.Execution;

/// <summary>The positions at which a blind write names strings or hash fields, and gives their new values.</summary>
/// <param name="FirstName">The position of the first key or field.</param>
/// <param name="FirstValue">The position of its value.</param>
/// <param name="Repeats">True if the remaining arguments are more such pairs, and false if they are options.</param>
internal sealed record Assignments(int FirstName, int FirstValue, bool Repeats)
{
    /// <summary><c>key value [option ...]</c></summary>
    public static readonly Assignments OneString = new(1, 2, Repeats: false);

    /// <summary><c>key time value</c></summary>
    public static readonly Assignments ExpiringString = new(1, 3, Repeats: false);

    /// <summary><c>key value [key value ...]</c></summary>
    public static readonly Assignments Strings = new(1, 2, Repeats: true);

    /// <summary><c>key field value [field value ...]</c></summary>
    public static readonly Assignments Fields = new(2, 3, Repeats: true);

    /// <summary>True if the names are fields of the hash in the first argument.</summary>
    public bool NamesFields => FirstName > 1;

    /// <summary>The position after the last value, in a call with so many arguments.</summary>
    public int End(int count) => Repeats ? count : FirstValue + 1;

    /// <summary>The position of the key or field that gets the value at a position.</summary>
    public int NameOf(int value) => value - FirstValue + FirstName;
}
