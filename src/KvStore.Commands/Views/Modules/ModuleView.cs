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
    /// For a value that can be plotted: makes the command, without its key, that replies with rows of a Unix time in
    /// milliseconds, and the average, the minimum and the maximum from then on. It gets the reply of
    /// <see cref="Describe"/>, and the most rows that are wanted.
    /// </summary>
    public Func<IReadOnlyDictionary<string, string>, int, string[]>? Plot { get; init; }

    /// <summary>What can be listed of a value; null if its items cannot be read back.</summary>
    public ModuleContents? Contents { get; init; }

    /// <summary>The command that tells about one item, with the label of its reply; empty if there is none.</summary>
    public IReadOnlyList<string> LookUp { get; init; } = [];

    /// <summary>The properties, and the columns of <see cref="Contents"/>, that are Unix milliseconds.</summary>
    public IReadOnlyList<string> Times { get; init; } = [];
}

/// <summary>A table of two columns, which <paramref name="Command"/> fills.</summary>
/// <param name="Title">The table's heading.</param>
/// <param name="Columns">The headings of its columns.</param>
/// <param name="Command">Replies with the cells, row by row.</param>
internal sealed record ModuleContents(string Title, string[] Columns, string[] Command)
{
    /// <summary>The cells of the first column, if the command replies only with the second.</summary>
    public IReadOnlyList<string>? Labels { get; init; }
}
