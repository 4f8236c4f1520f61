using KvStore.Commands.Execution;
using KvStore.Commands.Tests.Differential;

namespace KvStore.Commands.Tests.Confinement;

/// <summary>
/// A test of noninterference, generated from the command table. A confined user sends every command, with hostile
/// values in every argument, to two clusters that differ only in the keys of others. If a reply differs, something of
/// those keys was read. Nothing of others may change either.
/// </summary>
public sealed class ConfinementTests
{
    /// <summary>They are sent too, but fail without an earlier command, a setting, a log or voters.</summary>
    private static readonly string[] NeedMoreState =
    [
        "bf.loadchunk", "exec", "ft.cursor|del", "ft.cursor|read", "kvwatch", "lock", "object|freq", "ts.deleterule",
        "unlock",
    ];

    [Theory]
    [InlineData("db=")]
    [InlineData("+select|3")]
    [InlineData("no SELECT")]
    [InlineData("key pattern")]
    [InlineData("selector")]
    [Trait("Category", "Gate")]
    public void No_command_reads_or_changes_what_belongs_to_others(string kind) =>
        FindBreaches(ConfinedUser.ByKind[kind], isForwarded: false).ShouldBeEmpty();

    [Theory]
    [InlineData("no SELECT")]
    [InlineData("selector")]
    [Trait("Category", "Slow")]
    public void Nor_does_one_that_a_follower_forwards(string kind) =>
        FindBreaches(ConfinedUser.ByKind[kind], isForwarded: true).ShouldBeEmpty();

    [Fact]
    [Trait("Category", "Gate")]
    public void Every_command_on_data_has_a_valid_call()
    {
        var onData = ValidCalls.Commands.Where(
            static spec => spec.HasKeys || spec.MayWrite || spec.Has(CommandFlags.ReadOnly));

        onData.Except(ValidCalls.Accepted).Select(static spec => spec.Name)
            .ShouldBe(NeedMoreState, ignoreOrder: true, $"Add a sample to {nameof(ValidCalls)}.");
    }

    [Fact]
    public void The_manual_names_every_command_that_reaches_further()
    {
        var page = File.ReadAllText(Path.Combine(Repository.Root, "docs", "operations", "security.md"));
        var section = page.Split("## What Redis's rules leave open")[1].Split("\n## ")[0];

        foreach (var name in ConfinedUser.ByKind.Values.SelectMany(static user => user.Exceptions))
            section.ShouldContain($"`{name.ToUpperInvariant().Replace('|', ' ')}", Case.Sensitive);
    }

    // The first breach of each command.
    private static string FindBreaches(ConfinedUser user, bool isForwarded)
    {
        using var world = new World(user, hidesTheirKeys: false, isForwarded);
        using var twin = new World(user, hidesTheirKeys: true, isForwarded);
        var breaches = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var call in ValidCalls.All.Where(call => !user.MayChangeMore.Contains(call.Spec.Name)))
        {
            Try(call, [call.Words]);
            foreach (var commands in HostileCalls.Elsewhere(call))
                Try(call, commands);
            foreach (var words in HostileCalls.Of(call))
            {
                if (!Try(call, [words]).StartsWith("-NOPERM", StringComparison.Ordinal))
                    continue;
                foreach (var commands in HostileCalls.Nested(words))
                    Try(call, commands);
            }
        }
        return string.Join('\n', breaches.Values);

        string Try(Call call, string[][] commands)
        {
            var (reply, twinReply) = (world.Send(call, commands, out var trespass), twin.Send(call, commands, out _));
            if (trespass is not null)
                breaches.TryAdd(call.Spec.Name, $"{Call.Print(commands)} changed {trespass}");
            else if (reply != twinReply && !user.MayTellApart(call.Spec.Name, reply, twinReply))
                breaches.TryAdd(call.Spec.Name, $"{Call.Print(commands)} read {RespValue.Quote(reply)}");
            return reply;
        }
    }
}
