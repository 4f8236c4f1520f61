namespace KvStore.Commands.Tests.Bloom;

/// <summary>One store whose protocol has Bloom filters.</summary>
public abstract class BloomSpec : IDisposable
{
    protected BloomSpec() => Store.Upgrade();

    private protected TestStore Store { get; } = new();

    public void Dispose()
    {
        Store.Dispose();
        GC.SuppressFinalize(this);
    }

    /// <summary>Sends commands that semicolons separate, and returns the replies with blanks for line ends.</summary>
    protected string Ask(string commands) =>
        string.Concat(commands.Split("; ").Select(command => Store.Resp(command.Split(' '))))
            .Replace("\r\n", " ", StringComparison.Ordinal).TrimEnd();

    protected long Number(string command) => long.Parse(Ask(command).Split(':')[^1], provider: null);

    /// <summary>Sends a range of numbers as items of the key k, and counts the positive replies.</summary>
    protected int Positives(string command, int first, int count) => Enumerable.Range(first, count).Chunk(1_000)
        .Sum(items => Ask($"{command} k {string.Join(' ', items)}").AsSpan().Count(":1"));
}
