using KvStore.Commands.Views;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Execution;

/// <summary>The limits on one run of a script.</summary>
/// <param name="client">The connection that sent the script.</param>
internal sealed class ScriptScope(ClientSession client)
{
    private readonly int _database = client.Database;
    private int _commands;

    /// <summary>A copy of the connection's session, so that a SELECT in the script does not outlast it.</summary>
    public ClientSession Session { get; } = client.Copy();

    /// <summary>Write commands are refused.</summary>
    public bool IsReadOnly { get; init; }

    /// <summary>Commands that need memory run even when the limit is reached.</summary>
    public bool AllowsOom { get; init; }

    /// <summary>The script may use no key but <see cref="Key"/>.</summary>
    public bool IsConfined { get; init; }

    /// <summary>The one key of a confined script; null if it has none.</summary>
    public byte[]? Key { get; init; }

    /// <summary>Whether the script has called a write command.</summary>
    public bool HasWritten { get; set; }

    /// <summary>Counts a call, and returns why it exceeds these limits; null if it does not.</summary>
    public string? RefusalOf(CommandSpec spec, RequestArguments arguments)
    {
        if (IsConfined && spec.Has(CommandFlags.Write | CommandFlags.ReadOnly)
            && (Key is null || Session.Database != _database || !EnclosedKey.IsAllOf(spec, arguments, Key)))
            return Errors.OtherKeyInScript;
        if (IsConfined && ++_commands > EnclosedKey.MaxCommands)
            return Errors.TooManyInBallot;
        return IsReadOnly && spec.MayWrite ? "ERR Write commands are not allowed from read-only scripts." : null;
    }
}
