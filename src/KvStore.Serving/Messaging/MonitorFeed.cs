using System.Buffers;
using System.Text;
using KvStore.Commands.Execution;
using KvStore.Protocol.Text;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Sessions;

namespace KvStore.Serving.Messaging;

/// <summary>
/// Writes down every command that is executed, for the connections that have sent MONITOR; while there is none it
/// observes nothing, and so costs nothing. Used on the store's turn.
/// <code>line = "+" seconds "." microseconds " [" database " " client "]" { " " quoted } CRLF</code>
/// </summary>
public sealed class MonitorFeed : ICommandObserver
{
    private readonly CommandExecutor _executor;
    private readonly Subscriptions _subscriptions;
    private int _scripts;

    /// <summary>Has the monitors of these subscriptions told what this executor executes.</summary>
    public MonitorFeed(CommandExecutor executor, Subscriptions subscriptions)
    {
        ArgumentNullException.ThrowIfNull(executor);
        ArgumentNullException.ThrowIfNull(subscriptions);
        _executor = executor;
        _subscriptions = subscriptions;
        subscriptions.MonitorsChanged = () =>
        {
            _executor.RemoveObserver(this);
            _executor.ShowCall = _subscriptions.HasMonitors ? Tell : null;
            if (_subscriptions.HasMonitors)
                _executor.AddObserver(this);
        };
    }

    // What a script calls stands behind the script; what EXEC executes, before it.
    void ICommandObserver.OnExecuting(ref readonly CommandContext context)
    {
        if (!IsScript(context.Spec))
            return;
        Tell(in context);
        _scripts++;
    }

    void ICommandObserver.OnExecuted(ref readonly CommandContext context)
    {
        if (IsScript(context.Spec))
            _scripts--;
        else if (!context.IsSuspended && !context.IsRepeated && !context.Spec.Has(CommandFlags.Admin))
            Tell(in context);
    }

    void ICommandObserver.OnRelayed(ref readonly CommandContext context)
    {
        if (!context.Spec.Has(CommandFlags.Admin))
            Tell(in context);
    }

    private static bool IsScript(CommandSpec spec) => spec.ExecutesOthers && spec.Role != TransactionRole.Executes;

    private void Tell(ref readonly CommandContext context)
    {
        // This node's own part of a split command, which is shown as a whole.
        if (context.Session.Remote is { IsLocal: true, IsInRounds: false })
            return;
        var client = _scripts > 0 ? "lua"
            : context.Session.IsOnUnixSocket ? $"unix:{context.Session.Address[..^":0".Length]}"
            : context.Session.Address;
        var line = BeginLine(context.Server.NowMicroseconds, context.Session.Database, client);
        for (var i = 0; i < context.Count; i++)
            Append(line, SlowCommand.IsSecret(in context, i) ? SlowCommand.Redacted : context[i]);
        _subscriptions.TellMonitors(line.WrittenSpan);
    }

    // Scripts cannot call the commands that have secrets.
    private void Tell(TracedCall call, long nowMicroseconds)
    {
        var line = BeginLine(nowMicroseconds, call.Database, "lua");
        for (var i = 0; i < call.Arguments.Count; i++)
            Append(line, call.Arguments[i]);
        _subscriptions.TellMonitors(line.WrittenSpan);
    }

    private static ArrayBufferWriter<byte> BeginLine(long now, int database, string client)
    {
        var line = new ArrayBufferWriter<byte>();
        line.Write(Encoding.ASCII.GetBytes($"{now / 1_000_000}.{now % 1_000_000:D6} [{database} {client}]"));
        return line;
    }

    private static void Append(ArrayBufferWriter<byte> line, ReadOnlySpan<byte> argument)
    {
        line.Write(" "u8);
        var room = line.GetSpan(TextQuoting.MaxLength(argument.Length));
        line.Advance(TextQuoting.Write(room, argument, isAscii: true));
    }
}
