namespace KvStore.Commands.Tests.Introspection;

public sealed class CommandPageTests
{
    [Fact]
    public void The_command_reference_is_current() => CommandPage.Build().ShouldBeCurrent();

    [Fact]
    public void Every_stub_is_in_the_command_table() =>
        CommandPage.Stubs.Keys.ShouldBeSubsetOf(StoreCommands.Table.WithSubcommands.Select(static c => c.Name));
}
