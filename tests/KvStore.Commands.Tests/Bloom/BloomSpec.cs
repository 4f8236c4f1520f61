using KvStore.Commands.Views;
using KvStore.Core.Storage;

namespace KvStore.Commands.Tests.Bloom;

/// <summary>One store whose protocol has Bloom filters.</summary>
public abstract class BloomSpec : IDisposable
{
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

    /// <summary>Checks that no deletion of the key k can spare a block without its header.</summary>
    protected void HeaderShouldBeNewest()
    {
        var view = new CollectionsView(Store.Replica.Data, 0, KeyType.Module);
        var members = view.Members("k"u8);
        members.Count.ShouldBeGreaterThan(1);
        view.TryGet("k"u8, members.NameAt(0), out var header).ShouldBeTrue();
        foreach (var member in members.Forward(1, members.Count - 1))
        {
            view.TryGet("k"u8, member.Name, out var block).ShouldBeTrue();
            header.Version.ShouldBeGreaterThan(block.Version);
        }
    }
}
