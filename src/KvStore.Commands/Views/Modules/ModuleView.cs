namespace KvStore.Commands.Views.Modules;

/// <summary>How the console and the HTTP API show a module's values. Commands are given without the key.</summary>
/// <param name="Title">The name of the type in a sentence, such as "Bloom filter".</param>
/// <param name="Describe">Replies with pairs of a name and a value.</param>
internal sealed record ModuleView(string Title, string Describe)
{
    /// <summary>The plural of <see cref="Title"/>.</summary>
    public string Titles => Title + (Title[^1] switch { 's' => "", 'h' => "es", _ => "s" });

    /// <summary>What a value consists of.</summary>
    public string Noun { get; init; } = "item";

    /// <summary>The field of <see cref="Describe"/> that gives their number; null if there is none.</summary>
    public string? Count { get; init; }

    /// <summary>The command that adds to a value, with the label of each argument; empty if there is none.</summary>
    public IReadOnlyList<string> Add { get; init; } = [];

    /// <summary>Whether that command also creates a missing key.</summary>
    public bool AddCreates { get; init; }

    /// <summary>
    /// For a value that can be plotted: makes the command, without its key, that replies with pairs of a Unix time in
    /// milliseconds and a number. It gets the reply of <see cref="Describe"/>, and the most points that are wanted.
    /// </summary>
    public Func<IReadOnlyDictionary<string, string>, int, string[]>? Plot { get; init; }
}
