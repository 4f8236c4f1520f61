using System.Text;
using KvStore.Commands.Execution;
using KvStore.Client;

namespace KvStore.Commands.Tests.Introspection;

/// <summary>What COMMAND tells of a command is what Redis tells: clients route, batch and refuse by it.</summary>
public sealed class DescriptionTests
{
    // Answered while the node loads: that is when an operator wants to know the members. And not in a transaction: what
    // writes a file waits for the disk, and a transaction does not wait. Blocking commands are allowed in scripts.
    // ZRANK and COMMAND GETKEYS have the arity of Redis 7.2.
    private static readonly string[] OnPurpose =
    [
        "acl|load", "acl|save", "cluster|info", "config|rewrite", "wait", "command|getkeys", "command|getkeysandflags",
        "blpop", "brpop", "blmove", "brpoplpush", "bzpopmin", "bzpopmax", "zrank", "zrevrank",
    ];

    [Fact]
    public void All_commands_are_described_in_each_format_as_they_are_by_name_however_often_a_client_asks()
    {
        using var store = new TestStore();
        var names = string.Join(' ', StoreCommands.Table.All.Select(static spec => spec.Name));
        foreach (var greeting in (string[])["PING\n", "*1\r\n$4\r\nPING\r\n", "HELLO 3\r\n"])
        {
            store.Send(greeting);
            var end = greeting.EndsWith("\r\n", StringComparison.Ordinal) ? "\r\n" : "\n";
            var byName = store.Send($"COMMAND INFO {names}{end}");
            store.Send($"COMMAND{end}COMMAND{end}").ShouldBe(byName + byName);
        }
    }

    [Fact]
    public void Every_command_that_Redis_has_is_described_as_Redis_describes_it()
    {
        using var store = new TestStore();
        var known = RedisCommand.All.ToDictionary(static c => c.Name, StringComparer.Ordinal);
        var described = Ask(store, "COMMAND").Items.SelectMany(static c => c.Items[9].Items.Prepend(c)).ToList();
        described.Count.ShouldBe(StoreCommands.Table.WithSubcommands.Length);
        foreach (var command in described)
        {
            var name = command.Items[0].ToString();
            if (known.TryGetValue(name, out var redis) && !OnPurpose.Contains(name))
                $"{name}: {Shape(command)} {KeyAccess(command)}".ShouldBe($"{name}: {redis.Shape} {redis.KeyAccess}");
        }
    }

    [Fact]
    public void Every_command_is_in_the_group_in_which_Redis_documents_it_or_says_that_it_is_not_of_Redis()
    {
        var known = RedisCommand.All.ToDictionary(static c => c.Name, StringComparer.Ordinal);
        foreach (var spec in StoreCommands.Table.WithSubcommands)
        {
            if (known.TryGetValue(spec.Name, out var redis))
                $"{spec.Name}: {spec.Group}".ShouldBe($"{spec.Name}: {redis.Group}");
            else if (!spec.Flags.HasFlag(CommandFlags.Extension))
                new Version(spec.Since).ShouldBeGreaterThan(new Version(7, 0), spec.Name);
        }
    }

    private static string Shape(Reply command)
    {
        var fields = command.Items;
        var flags = Join(fields[2].Items.Select(static f => f.ToString()));
        var categories = Join(fields[6].Items.Select(static c => c.ToString().TrimStart('@')));
        return $"{fields[1]} {flags} {fields[3]} {fields[4]} {fields[5]} {categories}";
    }

    // The flags are the second field of each key specification.
    private static string KeyAccess(Reply command) => command.Items[8].Items.Count == 0
        ? "-"
        : string.Join(';', command.Items[8].Items.Select(static key => string.Join('+', key.Items[1].Items)));

    private static string Join(IEnumerable<string> words) =>
        string.Join(',', words) is { Length: > 0 } joined ? joined : "-";

    private static Reply Ask(TestStore store, params string[] command)
    {
        var reader = new ReplyReader();
        reader.Append(Encoding.Latin1.GetBytes(store.Resp(command)));
        reader.TryRead(out var reply).ShouldBeTrue();
        return reply;
    }
}
