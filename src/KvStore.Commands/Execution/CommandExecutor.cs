using KvStore.Commands.Access;
using KvStore.Commands.Hints;
using KvStore.Commands.Sessions;
using KvStore.Commands.Settings;
using KvStore.Commands.Statistics;
using KvStore.Commands.Views;
using KvStore.Core;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Execution;

/// <summary>Where a run of a batch ended.</summary>
public enum BatchStatus
{
    /// <summary>All requests were answered; the batch can be reset once its output is sent.</summary>
    Done,

    /// <summary>
    /// The output is full, or the next command has to wait: send and clear it, do what
    /// <see cref="ClientSession.Waiting"/> asks for where it is <see cref="IOutsideWork"/>, and run the batch again.
    /// </summary>
    OutputFull,

    /// <summary>Send the output and close the connection: QUIT, or a protocol error. The rest is dropped.</summary>
    Close,

    /// <summary>
    /// A command waits for something: keep the batch and run it again when <see cref="ClientSession.Waiting"/> may have
    /// come. The output is empty, and what stands behind the command waits with it.
    /// </summary>
    Suspended,
}

/// <summary>
/// Executes batches, one at a time, on the store's turn. Owned by the store; holds no state of a
/// connection but its counters. By aspect: this file goes through a batch; Calls counts and times what it executes.
/// </summary>
public sealed partial class CommandExecutor
{
    private readonly VoterGate _voters;

    // The number of the last mutation when the run began.
    private long _numberBefore;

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
        Watched = new WatchedKeys(views.Observers);
        Pause = new ClientPause(views.Time);
        _voters = new VoterGate(views.Voters, views.Time);
        Settings = new SettingTable([.. CommonSettings.Of(SlowLog), .. views.Settings]);
        SlowLog.ThresholdChanged = TimeNextCalls;
        Statistics = [.. table.WithSubcommands.Select(static c => new CommandStatistics(c.Name))];
    }

    /// <summary>What this executor counted.</summary>
    public CommandCounters Counters { get; } = new();

    /// <summary>What CONFIG reads and changes.</summary>
    public SettingTable Settings { get; }

    internal CommandTable Table { get; }

    internal CommandViews Views { get; }

    internal TimeProvider Time => Views.Time;

    internal ClientPause Pause { get; }

    internal RequestLimits Limits { get; }

    internal WatchedKeys Watched { get; }

    /// <summary>Executes what scripts call.</summary>
    internal ScriptCaller ScriptCaller => field ??= new ScriptCaller(this);

    /// <summary>
    /// Executes the batch from where it stopped, writing replies to its output, until it ends, the output is full or
    /// the connection is to be closed, or a command waits. An executor that throws answers <c>ERR internal error</c>
    /// and nothing else.
    /// </summary>
    public BatchStatus Run(CommandBatch batch, ClientSession session)
    {
        ArgumentNullException.ThrowIfNull(batch);
        ArgumentNullException.ThrowIfNull(session);
        session.LastActiveAtMs = Views.Databases[0].NowMs;
        if (session.Closing)
            return Close(batch);
        if (session.User == User.Anonymous)
            Views.Users.Admit(session);
        // The commands of a batch that has begun may have asked the voters already.
        if (batch.Next == 0 && session.Waiting is null)
            session.UpdateLevels();
        _numberBefore = Views.Replication.LastNumber;
        _voters.Begin(batch, session);
        var context = new CommandContext(this, session, batch.Reply);
        while (true)
        {
            try
            {
                var status = Run(batch, ref context);
                session.KnownNumber = Views.Replication.LastNumber;
                return status;
            }
            catch (Exception error) when (error is not (OutOfMemoryException or CorruptStateException))
            {
                session.Waiting = null;
                context.IsSuspended = false;
                Recover(ref context, error);
                if (session.Replies != ReplyMode.Sent)
                    Silence(batch.Reply, session);
            }
        }
    }

    /// <summary>
    /// What the replies of a connection above level one wait for behind a run of its batch; null for nothing.
    /// </summary>
    public VoterWait? TakeVoterWait(ClientSession session)
    {
        ArgumentNullException.ThrowIfNull(session);
        return session.Consistency is { } state ? _voters.Hold(state) : null;
    }

    private BatchStatus Run(CommandBatch batch, ref CommandContext context)
    {
        var format = context.Session.Format;
        var isResumed = context.Session.Waiting is not null;
        // What has begun is ended, whatever the node was told meanwhile.
        var closed = Views.Server.Stopping && !isResumed ? Errors.Stopping
            : Views.Server.Loading ? Errors.Loading
            : null;
        var gate = new Gate(closed, Views.Server.WriteRefusal);
        while (batch.Next < batch.Count)
        {
            if (batch.Output.Length >= Limits.MaxOutputBytes)
                return BatchStatus.OutputFull;
            if (batch.Next % Keyspace.MaxAhead == 0 && batch.Count - batch.Next > 1)
                FetchAhead(batch, Views.Databases[context.Session.Database]);
            ref readonly var request = ref batch[batch.Next++];
            batch.Reply.Begin(request.IsText ? ReplyFormat.Text : format);
            context.Point(batch.ArgumentsOf(in request));
            Counters.Processed++;
            if (request.Command is null)
                Reject(in request, ref context);
            else
                Execute((CommandSpec)request.Command, ref context, in gate);
            if (context.IsSuspended)
                return Suspend(batch, ref context);
            if (request.IsText)
                TypingHints.AppendTo(batch.Reply, context.Arguments);
            if (isResumed)
            {
                context.Session.Waiting = null;
                isResumed = false;
            }
            if (context.Session.Replies != ReplyMode.Sent)
                Silence(batch.Reply, context.Session);
            if (context.Session.Closing)
                return Close(batch);
            format = context.Session.Format;
        }
        return BatchStatus.Done;
    }

    // The keys of the next commands, where they are where they usually are.
    private static void FetchAhead(CommandBatch batch, IKeyspace keyspace)
    {
        var end = Math.Min(batch.Next + Keyspace.MaxAhead, batch.Count);
        for (var i = batch.Next; i < end; i++)
        {
            ref readonly var request = ref batch[i];
            if (request.Command is CommandSpec { Keys.First: 1 } && request.ArgumentCount > 1)
                keyspace.FetchAhead(batch.ArgumentsOf(in request)[1]);
        }
        keyspace.FetchRecordsAhead();
    }

    // The command will be executed again: as if it had not been.
    private BatchStatus Suspend(CommandBatch batch, ref CommandContext context)
    {
        context.IsSuspended = false;
        batch.Reply.Rollback();
        batch.Next--;
        Counters.Processed--;
        // What was answered before it, and messages to a subscriber, do not wait with it.
        return batch.Output.Length > 0 || context.Session.Waiting is IOutsideWork
            ? BatchStatus.OutputFull
            : BatchStatus.Suspended;
    }

    // QUIT, a protocol error, or CLIENT KILL, which may come from another connection while this batch is on its way.
    private static BatchStatus Close(CommandBatch batch)
    {
        batch.Next = batch.Count;
        return BatchStatus.Close;
    }

    private static void Silence(ReplyWriter reply, ClientSession session)
    {
        if (session.Replies == ReplyMode.SkipsNext)
        {
            session.Replies = ReplyMode.Skips;
            return;
        }
        reply.Rollback();
        if (session.Replies == ReplyMode.Skips)
            session.Replies = ReplyMode.Sent;
    }

    private void Execute(CommandSpec spec, ref CommandContext context, ref readonly Gate gate)
    {
        if (spec.Subcommands.Count > 0 && context.Count > 1)
        {
            var container = spec;
            spec = container.FindSubcommand(context[1])!;
            if (spec is null)
            {
                Counters.Rejected++;
                Refuse(ref context, Errors.UnknownSubcommand(container, context.Text(1)));
                CountError(context.Reply);
                return;
            }
        }
        context.Spec = spec;
        context.Session.LastCommand = spec.Name;
        if (!spec.Accepts(context.Count))
        {
            Counters.Rejected++;
            Refuse(ref context, Errors.WrongArity(spec), spec.Role);
        }
        else if (!context.Session.User.MayDoAll
            && Views.Users.RefusalOf(spec, context.Arguments, context.Session, CommandOrigin.Connection) is { } denial)
        {
            Counters.Rejected++;
            Refuse(ref context, denial, spec.Role == TransactionRole.Executes ? spec.Role : TransactionRole.Queued);
        }
        else if (context.Session.IsListener && RefusalForListener(spec, in context) is { } barred)
        {
            Counters.Rejected++;
            Refuse(ref context, barred);
        }
        else if (context.Session.Transaction is not null && spec.Role == TransactionRole.Queued)
        {
            Queue(spec, ref context, in gate);
            if (!context.Reply.HasError)
                return;
        }
        else if (RefusalOf(spec, in gate) is { } refusal)
        {
            context.Reply.Error(refusal);
        }
        else if (Pause.Holds(spec, context.Session))
        {
            Pause.Hold(ref context);
            return;
        }
        else if (context.Session.Consistency is not null && !_voters.Admits(spec, ref context, out var reason))
        {
            if (reason is null)
                return;
            Refuse(ref context, reason, spec.Role);
        }
        else
        {
            Call(spec, ref context);
            return;
        }
        Statistics[spec.Ordinal].Rejected++;
        CountError(context.Reply);
    }

    // Null for a command that may be executed.
    private string? RefusalOf(CommandSpec spec, ref readonly Gate gate)
    {
        if (gate.Closed is not null && !spec.IsAnsweredWhileLoading)
            return gate.Closed;
        if (gate.WriteRefusal is not null && spec.Writes)
            return gate.WriteRefusal;
        if (!spec.NeedsRoom || Views.Databases[0].MakeRoom())
            return null;
        Counters.Rejected++;
        return Errors.OutOfMemory;
    }

    private void Reject(ref readonly RequestCommand request, ref CommandContext context)
    {
        Counters.Rejected++;
        Refuse(ref context, request.Error?.Message ?? Errors.UnknownCommand(in context));
        context.Session.Closing |= request.Error is { Closes: true };
        CountError(context.Reply);
    }

    private void Recover(ref CommandContext context, Exception error)
    {
        context.Reply.Rollback();
        if (error is WrongTypeException)
        {
            context.Reply.Error(Errors.WrongType);
        }
        else if (error is TransactionTooLongException)
        {
            context.Reply.Error(Errors.NoRoomInTransaction);
        }
        else if (error is ReplyTooLongException)
        {
            context.Reply.Error($"ERR reply exceeds kv.limits.reply ({Limits.MaxReplyBytes} bytes)");
        }
        else
        {
            Counters.Failed++;
            context.Reply.Error(Errors.Internal);
            Views.Server.OnExecutorFailure(context.Spec?.Name ?? "", error);
        }
        if (context.Spec is { } spec)
        {
            Statistics[spec.Ordinal].Calls++;
            CountFailure(Statistics[spec.Ordinal], context.Reply);
        }
    }

    /// <summary>What stands in the way of some commands. Asked once for a batch: it changes between turns.</summary>
    private readonly record struct Gate(string? Closed, string? WriteRefusal);
}
