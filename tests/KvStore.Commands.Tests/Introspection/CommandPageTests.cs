namespace KvStore.Commands.Tests.Introspection;

public sealed class CommandPageTests
{
    [Fact]
    public void The_command_reference_is_current() => CommandPage.Build().ShouldBeCurrent();

    [Fact]
    public void Every_stub_is_in_the_command_table() =>
        CommandPage.Stubs.Keys.ShouldBeSubsetOf(StoreCommands.Table.WithSubcommands.Select(static c => c.Name));

    [Fact]
    public void A_command_is_refused_at_exactly_the_levels_that_the_reference_omits()
    {
        var wrong =
            from spec in StoreCommands.Table.WithSubcommands.Where(CommandLevels.ApplyTo)
            from level in CommandLevels.All
            let reply = ReplyAt(level, spec.Name.Split('|'), Math.Abs(spec.Arity))
            let isRefused = reply.StartsWith('-') && reply.Contains(" level", StringComparison.Ordinal)
            where isRefused == CommandLevels.Of(spec).Contains(level, StringComparer.Ordinal)
            select $"{spec.Name} at {level}: {reply}";
        wrong.ToList().ShouldBeEmpty();
    }

    private static string ReplyAt(string level, string[] name, int words)
    {
        using var store = new TestStore();
        store.Resp("CONSISTENCY", level).ShouldBe("+OK\r\n");
        return store.Resp([.. name, .. Enumerable.Repeat("1", words - name.Length)]);
    }
}
