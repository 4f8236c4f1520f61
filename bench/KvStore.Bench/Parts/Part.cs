using KvStore.Bench.Results;

namespace KvStore.Bench.Parts;

/// <summary>One comparison that can be asked for by name.</summary>
/// <param name="Name">Its name on the command line.</param>
/// <param name="Title">What it compares.</param>
/// <param name="RunAsync">Measures.</param>
internal sealed record Part(string Name, string Title, Func<Bench, Task<List<Figure>>> RunAsync)
{
    /// <summary>Another name that the command line accepts.</summary>
    public string Alias { get; init; } = Name;
}
