using System.Runtime.CompilerServices;
using KvStore.Commands.Execution.Blocking;
using KvStore.Commands.Execution.Slices;
using KvStore.Commands.Execution.Tracking;
using KvStore.Commands.Sessions;
using KvStore.Commands.Views;
using KvStore.Commands.Views.Settings;
using KvStore.Commands.Views.Statistics;
using KvStore.Commands.Views.Types;
using KvStore.Core;
using KvStore.Core.Slots;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Execution;

/// <summary>
/// Runs one admitted command at a time, on the store's turn, and holds the state that commands of all connections
/// share. The other part of this class counts and times the calls.
/// </summary>
public sealed partial class CommandExecutor
{
    private ICommandObserver[] _observers = [];
    private RangeSet _owned;

    /// <summary>Creates the executor of one store.</summary>
    /// <param name="table">The commands. Batches come from parsers that look names up in the same table.</param>
    /// <param name="views">What commands see of the process.</param>
    /// <param name="limits">What requests may cost.</param>
    public CommandExecutor(CommandTable table, CommandViews views, RequestLimits limits)
    {
        ArgumentNullException.ThrowIfNull(table);
        ArgumentNullException.ThrowIfNull(views);
        ArgumentNullException.ThrowIfNull(limits);
        Table = table;
        Views = views;
        Limits = limits;
        CheckedStreams = new CheckedStreams(views.Observers);
        Running = new RunningTransaction(views.Replica.Data) { RolledBack = CheckedStreams.Clear };
        Watched = new WatchedKeys(views.Observers, Running);
        Waiters = new WaitQueues(views.Observers, table.Types);
        Blocked = new BlockedClients(views.Replica, views.Server, Waiters);
        Tracking = new ClientTracking(views);
        Pause = new ClientPause(views.Time);
        Placement = new Placement(table, views.Replica, views.Server);
        Admission = new Admission(views, table.Types, limits, Pause, Removals, Placement, Counters, Running);
        Settings = new SettingTable(
        [
            .. CommonSettings.Of(SlowLog), .. Encodings.Settings, Tracking.Setting, .. views.Settings,
            Setting.Number(
                "acllog-max-len", 0, IUsers.MaxLogLength, () => views.Users.LogLength, v => views.Users.LogLength = v),
        ]);
        _owned = views.Replica.Groups.Owned;
        views.Replica.Groups.MapChanged += (_, _) => OnMapChanged();
        SlowLog.ThresholdChanged = TimeNextCalls;
        Statistics = [.. table.WithSubcommands.Select(static c => new CommandStatistics(c.Name))];
    }

    /// <summary>What this executor counted.</summary>
    public CommandCounters Counters { get; } = new();

    /// <summary>What CONFIG reads and changes.</summary>
    public SettingTable Settings { get; }

    /// <summary>The connections that cache what they read.</summary>
    public ClientTracking Tracking { get; }

    /// <summary>This node's connections that are in a blocking command.</summary>
    public BlockedClients Blocked { get; }

    /// <summary>The blocking commands that wait on this node, whichever node they came from.</summary>
    internal WaitQueues Waiters { get; }

    /// <summary>The large removals that are being written in slices.</summary>
    internal RemovalQueue Removals { get; } = new();

    internal CommandTable Table { get; }

    internal CommandViews Views { get; }

    internal TimeProvider Time => Views.Time;

    internal EncodingLimits Encodings { get; } = new();

    internal ClientPause Pause { get; }

    internal Admission Admission { get; }

    internal Placement Placement { get; }

    internal RequestLimits Limits { get; }

    internal WatchedKeys Watched { get; }

    internal RunningTransaction Running { get; }

    internal CheckedStreams CheckedStreams { get; }

    /// <summary>The events that the running command has named; null while notifications are off.</summary>
    internal List<(KeyEvent Event, byte[] Key)>? NamedEvents { get; set; }

    /// <summary>Runs the commands that scripts call.</summary>
    internal ScriptCaller ScriptCaller => field ??= new ScriptCaller(this);

    /// <summary>The number of this node's last mutation when the current run of a batch began.</summary>
    internal long NumberBeforeRun { get; set; }

    /// <summary>Releases what the store keeps for a connection that has ended.</summary>
    public void End(ClientSession session)
    {
        ArgumentNullException.ThrowIfNull(session);
        Discard(session);
        Tracking.Stop(session);
        session.Routes?.Close();
        if (session.IsListener)
            Views.Subscriptions.Leave(session);
    }

    /// <summary>Ends a connection's transaction and its watch.</summary>
    internal void Discard(ClientSession session)
    {
        session.Transaction = null;
        Unwatch(session);
    }

    /// <summary>Ends a connection's watch.</summary>
    internal void Unwatch(ClientSession session)
    {
        if (session.Watch is { } watch)
            Watched.Remove(watch);
        session.Watch = null;
    }

    /// <summary>Whether a watched key has changed, or is watched on another node. Expires keys that are due.</summary>
    internal bool IsWatchBroken(ClientSession session)
    {
        if (session.Watch is not { IsBroken: false, RemoteNumber: 0 } watch)
            return session.Watch is not null;
        foreach (var name in watch.Keys)
        {
            var key = StorageKey.Parse(name);
            _ = Views.Databases[key.Database].TypeOf(key.Key);
        }
        return watch.IsBroken;
    }

    /// <summary>The number of the last mutation that a connection may have written or read.</summary>
    internal long NumberKnownTo(ClientSession session)
    {
        var last = Views.Replica.Status.LastNumber;
        return last != NumberBeforeRun ? last : session.KnownNumber;
    }

    internal void AddObserver(ICommandObserver observer) => _observers = [.. _observers, observer];

    internal void RemoveObserver(ICommandObserver observer) =>
        _observers = [.. _observers.Where(o => o != observer)];

    /// <summary>Tells the observers of a command that another node has run for a connection.</summary>
    internal void NoteRelayed(CommandSpec spec, RequestArguments arguments, ClientSession session, ReplyWriter reply)
    {
        if (_observers.Length == 0)
            return;
        var context = new CommandContext(this, session, reply) { Spec = spec };
        context.Point(arguments);
        foreach (var observer in _observers)
            observer.OnRelayed(in context);
    }

    /// <summary>Runs an admitted command from within EXEC or a script.</summary>
    /// <param name="spec">The command, or the subcommand of a container.</param>
    /// <param name="arguments">Its arguments, the name included.</param>
    /// <param name="reply">Receives exactly one value, which is an error if the command throws.</param>
    /// <param name="session">The connection for which it runs.</param>
    internal void CallNested(CommandSpec spec, RequestArguments arguments, ReplyWriter reply, ClientSession session)
    {
        var context = new CommandContext(this, session, reply) { Spec = spec, IsNested = true };
        context.Point(arguments);
        var outer = reply.BeginNested();
        try
        {
            Call(spec, ref context);
        }
        catch (Exception error) when (error is not (OutOfMemoryException or CorruptStateException))
        {
            Recover(ref context, error);
        }
        reply.EndNested(outer);
    }

    /// <summary>Runs one command of a transaction, unless it is refused by now.</summary>
    internal void CallInTransaction(
        CommandSpec spec, RequestArguments arguments, ReplyWriter reply, ClientSession session)
    {
        // An operator's command may send the replica's state to peers, or discard it.
        if (spec.Has(CommandFlags.Admin) && spec.Has(CommandFlags.Extension) && !spec.Writes)
            Running.KeepWrites();
        if (Admission.RefusalInTransaction(spec, arguments, session) is { } refusal)
            RefuseNested(spec, refusal, reply);
        else
            CallNested(spec, arguments, reply, session);
        Running.Resume();
    }

    /// <summary>Writes another node's reply to one command of a transaction.</summary>
    internal void RelayNested(ReadOnlySpan<byte> relayed, ref CommandContext context)
    {
        var outer = context.Reply.BeginNested();
        try
        {
            context.Reply.Relay(relayed);
        }
        catch (ReplyTooLongException error)
        {
            Recover(ref context, error);
        }
        context.Reply.EndNested(outer);
    }

    /// <summary>Writes the refusal of a nested command.</summary>
    internal void RefuseNested(CommandSpec spec, string error, ReplyWriter reply)
    {
        var outer = reply.BeginNested();
        try
        {
            reply.Error(error);
        }
        catch (ReplyTooLongException)
        {
            // Nothing may escape from the middle of a transaction.
            reply.Rollback();
            reply.Error(Errors.ReplyTooLong(Limits.MaxReplyBytes));
        }
        Counters.Rejected++;
        Statistics[spec.Ordinal].Rejected++;
        CountError(reply);
        reply.EndNested(outer);
    }

    /// <summary>Replaces the partial reply of a command that has thrown by an error.</summary>
    internal void Recover(ref CommandContext context, Exception error)
    {
        context.Reply.Rollback();
        if (error is WrongTypeException)
        {
            context.Reply.Error(Errors.WrongType);
        }
        else if (error is WriteTooLongException)
        {
            context.ExceedLimit("ERR " + error.Message);
        }
        else if (error is ReplyTooLongException)
        {
            context.ExceedLimit(Errors.ReplyTooLong(Limits.MaxReplyBytes));
        }
        else
        {
            Counters.Failed++;
            context.ExceedLimit(Errors.Internal);
            Views.Server.OnExecutorFailure(context.Spec?.Name ?? "", error);
        }
        if (context.Spec is { } spec)
        {
            Statistics[spec.Ordinal].Calls += context.IsRepeated ? 0 : 1;
            CountFailure(Statistics[spec.Ordinal], context.Reply);
        }
    }

    // This node sees no further change of the keys that have moved away.
    private void OnMapChanged()
    {
        var lost = _owned.Without(Views.Replica.Groups.Owned);
        _owned = Views.Replica.Groups.Owned;
        if (lost.IsEmpty)
            return;
        Watched.BreakIn(lost);
        Tracking.InvalidateAll();
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private void Invoke(CommandSpec spec, ref CommandContext context)
    {
        if (_observers.Length == 0)
            spec.Method(ref context);
        else
            InvokeObserved(spec.Method, ref context, _observers);
    }

    private static void InvokeObserved(CommandMethod method, ref CommandContext context, ICommandObserver[] observers)
    {
        foreach (var observer in observers)
            observer.OnExecuting(in context);
        try
        {
            method(ref context);
        }
        finally
        {
            foreach (var observer in observers)
                observer.OnExecuted(in context);
        }
    }
}
