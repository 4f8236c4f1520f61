using System.Runtime.InteropServices;
using KvStore.Commands.Execution;
using KvStore.Protocol.Resp;

namespace KvStore.Serving.Sessions;

/// <summary>One command that waits for EXEC.</summary>
/// <param name="Command">The command.</param>
/// <param name="FirstArgument">Where its arguments begin among those of all.</param>
/// <param name="ArgumentCount">How many they are, the name included.</param>
internal readonly record struct QueuedCommand(CommandShape Command, int FirstArgument, int ArgumentCount);

/// <summary>
/// What a connection has sent since MULTI. The arguments are copied, since what they came in is used again before EXEC
/// comes. It goes with EXEC, DISCARD, or the connection.
/// </summary>
internal sealed class Transaction
{
    private readonly ArgumentList _arguments = new();
    private readonly List<QueuedCommand> _commands = [];

    /// <summary>How many commands are queued.</summary>
    public int Count => _commands.Count;

    /// <summary>What they are all charged.</summary>
    public long Bytes { get; private set; }

    /// <summary>True when a command could not be queued: EXEC will execute nothing.</summary>
    public bool IsAborted { get; private set; }

    /// <summary>True when one of them may write.</summary>
    public bool MayWrite { get; private set; }

    /// <summary>True when one of them is a read that sees the leader's writes by default.</summary>
    public bool HasOrderedRead { get; private set; }

    /// <summary>True when one of them changes indexes or libraries.</summary>
    public bool ChangesCatalog { get; private set; }

    /// <summary>The database of the last queued SELECT, in which the next command will run; null if none.</summary>
    public int? Database { get; set; }

    /// <summary>The commands, in order.</summary>
    public ReadOnlySpan<QueuedCommand> Commands => CollectionsMarshal.AsSpan(_commands);

    /// <summary>The arguments of a command.</summary>
    public RequestArguments ArgumentsOf(in QueuedCommand command) =>
        _arguments.Take(command.FirstArgument, command.ArgumentCount);

    /// <summary>Queues a command, unless EXEC will execute nothing in any case.</summary>
    public void Add(CommandShape command, RequestArguments arguments, long bytes)
    {
        if (IsAborted)
            return;
        _commands.Add(new QueuedCommand(command, _arguments.Count, arguments.Count));
        _arguments.Add(arguments);
        Bytes += bytes;
        MayWrite |= command.MayWrite;
        HasOrderedRead |= command.IsOrderedRead;
        ChangesCatalog |= command is CommandSpec { Reach: Reach.Catalog, MayWrite: true };
    }

    /// <summary>A command can't be queued: nothing will be executed, and nothing is kept.</summary>
    public void Abort()
    {
        IsAborted = true;
        _commands.Clear();
        _arguments.Release();
        Bytes = 0;
    }
}
