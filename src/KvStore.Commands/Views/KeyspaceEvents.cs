using System.Diagnostics.CodeAnalysis;
using System.Text;

namespace KvStore.Commands.Views;

/// <summary>What events of keys are about, and on which of two channels they are published.</summary>
[Flags]
public enum KeyspaceEventClasses
{
    /// <summary>Nothing.</summary>
    None = 0,

    /// <summary><c>K</c>: on <c>__keyspace@db__:key</c>, with the event as message.</summary>
    ByKey = 1,

    /// <summary><c>E</c>: on <c>__keyevent@db__:event</c>, with the key as message.</summary>
    ByEvent = 1 << 1,

    /// <summary><c>g</c>: DEL, EXPIRE, RENAME and others for keys of any type.</summary>
    Generic = 1 << 2,

    /// <summary><c>$</c>: commands on strings.</summary>
    Strings = 1 << 3,

    /// <summary><c>l</c>: commands on lists.</summary>
    Lists = 1 << 4,

    /// <summary><c>s</c>: commands on sets.</summary>
    Sets = 1 << 5,

    /// <summary><c>h</c>: commands on hashes.</summary>
    Hashes = 1 << 6,

    /// <summary><c>z</c>: commands on sorted sets.</summary>
    SortedSets = 1 << 7,

    /// <summary><c>x</c>: a key has expired.</summary>
    Expired = 1 << 8,

    /// <summary><c>e</c>: a key was evicted for want of memory.</summary>
    Evicted = 1 << 9,

    /// <summary><c>t</c>: commands on streams.</summary>
    Streams = 1 << 10,

    /// <summary><c>d</c>: commands on JSON documents, which are a module in Redis.</summary>
    Modules = 1 << 11,

    /// <summary><c>m</c>: a command has looked for a key that is not there.</summary>
    Misses = 1 << 12,

    /// <summary><c>n</c>: a key is new.</summary>
    New = 1 << 13,

    /// <summary><c>A</c>: all but <see cref="Misses"/> and <see cref="New"/>.</summary>
    All = Generic | Strings | Lists | Sets | Hashes | SortedSets | Expired | Evicted | Streams | Modules,
}

/// <summary>
/// Which events of keys are published: the setting <c>notify-keyspace-events</c>, in Redis's letters.
/// </summary>
/// <param name="Classes">The events, and where they go.</param>
public readonly record struct KeyspaceEvents(KeyspaceEventClasses Classes)
{
    /// <summary>What Redis answers to a letter that it does not know.</summary>
    public const string Refusal = "Invalid event class character. Use 'Ag$lshzxeKEtmdn'.";

    // In the order in which Redis writes them.
    private static readonly (char Letter, KeyspaceEventClasses Class)[] Letters =
    [
        ('g', KeyspaceEventClasses.Generic),
        ('$', KeyspaceEventClasses.Strings),
        ('l', KeyspaceEventClasses.Lists),
        ('s', KeyspaceEventClasses.Sets),
        ('h', KeyspaceEventClasses.Hashes),
        ('z', KeyspaceEventClasses.SortedSets),
        ('x', KeyspaceEventClasses.Expired),
        ('e', KeyspaceEventClasses.Evicted),
        ('t', KeyspaceEventClasses.Streams),
        ('d', KeyspaceEventClasses.Modules),
        ('n', KeyspaceEventClasses.New),
        ('K', KeyspaceEventClasses.ByKey),
        ('E', KeyspaceEventClasses.ByEvent),
        ('m', KeyspaceEventClasses.Misses),
    ];

    /// <summary>False when nothing is published: no event is chosen, or no channel for it.</summary>
    public bool IsOn => Has(KeyspaceEventClasses.ByKey | KeyspaceEventClasses.ByEvent)
        && Has(KeyspaceEventClasses.All | KeyspaceEventClasses.Misses | KeyspaceEventClasses.New);

    /// <summary>Reads the letters, in any order; false when one of them is none.</summary>
    public static bool TryParse([NotNullWhen(true)] string? letters, out KeyspaceEvents events)
    {
        events = default;
        if (letters is null)
            return false;
        var classes = KeyspaceEventClasses.None;
        foreach (var letter in letters)
        {
            var found = letter == 'A' ? KeyspaceEventClasses.All : Array.Find(Letters, l => l.Letter == letter).Class;
            if (found == KeyspaceEventClasses.None)
                return false;
            classes |= found;
        }
        events = new KeyspaceEvents(classes);
        return true;
    }

    /// <summary>Whether any of these is chosen.</summary>
    public bool Has(KeyspaceEventClasses classes) => (Classes & classes) != KeyspaceEventClasses.None;

    /// <summary>
    /// The letters as Redis 7.0 answers them to CONFIG GET, which names <c>n</c> only where it does not say <c>A</c>.
    /// </summary>
    public override string ToString()
    {
        var text = new StringBuilder();
        var isAll = (Classes & KeyspaceEventClasses.All) == KeyspaceEventClasses.All;
        if (isAll)
            text.Append('A');
        foreach (var (letter, known) in Letters)
        {
            if (Has(known) && !(isAll && (KeyspaceEventClasses.All | KeyspaceEventClasses.New).HasFlag(known)))
                text.Append(letter);
        }
        return text.ToString();
    }
}
