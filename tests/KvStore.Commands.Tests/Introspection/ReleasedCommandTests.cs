namespace KvStore.Commands.Tests.Introspection;

public sealed class ReleasedCommandTests
{
    [Fact]
    public void Every_released_command_exists() =>
        ReleasedList.ShouldBeKept("commands.txt", StoreCommands.Table.WithSubcommands.Select(static c => c.Name));
}
