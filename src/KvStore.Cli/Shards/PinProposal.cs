using KvStore.Cli.Arguments;
using KvStore.Cli.Printing;
using KvStore.Client;
using KvStore.Migration.Connections;
using KvStore.Migration.Errors;

namespace KvStore.Cli.Shards;

/// <summary>Before the first split: the commands that it would break, and the pins that keep them working.</summary>
internal sealed class PinProposal(CommandLine line, Terminal terminal)
{
    /// <summary>Adds the proposed pins, and returns the status after the last; null if there is none.</summary>
    public async Task<Reply?> AcceptAsync(NodeConnection connection)
    {
        Reply? status = null;
        foreach (var crossing in (await connection.AskAsync("KVSHARDS", "CROSSINGS")).Items)
            status = await new PinCommand(line, terminal).ChangeAsync(connection, PinRule.Read(crossing), "pin", null);
        return status;
    }

    /// <summary>Shows them, and stops unless --without-pins says to go on.</summary>
    /// <exception cref="FailedException">That flag is missing.</exception>
    public async Task WarnAsync(NodeConnection connection)
    {
        // The user may lack the subcommand.
        if (await connection.SendAsync("KVSHARDS", "CROSSINGS") is not { IsError: false, Items.Count: > 0 } crossings)
            return;
        terminal.WriteError("warning: these commands use keys of several slots, and would fail with CROSSSLOT:");
        foreach (var crossing in crossings.Items)
        {
            var key = ControlCharacters.OnOneLine(crossing.Field("key").Bytes.Span);
            var example = $"{crossing.Text("command").ToUpperInvariant()} {key}".TrimEnd();
            terminal.WriteError($"  {example}, in database {crossing.Number("database")}");
        }
        terminal.WriteError("these pins keep them working:");
        foreach (var crossing in crossings.Items)
            terminal.WriteError($"  {PinRule.Read(crossing).Command}");
        if (!line.Data!.Flags.Contains("--without-pins"))
            throw new FailedException("nothing was started: use --pin to add these pins, or --without-pins");
    }
}
