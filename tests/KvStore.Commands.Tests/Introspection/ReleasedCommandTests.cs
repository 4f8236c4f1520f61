namespace KvStore.Commands.Tests.Introspection;

public sealed class ReleasedCommandTests
{
    [Fact]
    public void Every_released_command_exists() =>
        ReleasedList.ShouldBeKept("commands.txt", StoreCommands.Table.WithSubcommands.Select(static c => c.Name));

    // The previous release would drop an ACL rule that names it.
    [Fact]
    public void Every_unreleased_command_waits_for_a_protocol() =>
        StoreCommands.Table.WithSubcommands.Where(static c => c.SinceProtocol == 0).Select(static c => c.Name)
            .Except(ReleasedList.Read("commands.txt"), StringComparer.Ordinal).ShouldBeEmpty();
}
