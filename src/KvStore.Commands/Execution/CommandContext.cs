using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Text;
using KvStore.Commands.Execution.Blocking;
using KvStore.Commands.Execution.Functions;
using KvStore.Commands.Execution.Slices;
using KvStore.Commands.Execution.Tracking;
using KvStore.Commands.Sessions;
using KvStore.Commands.Values;
using KvStore.Commands.Views;
using KvStore.Commands.Views.Settings;
using KvStore.Commands.Views.Statistics;
using KvStore.Commands.Views.Types;
using KvStore.Core.Flow;
using KvStore.Core.Replication;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Execution;

/// <summary>
/// What a command sees while it executes: its arguments, the keys and the process, and where its reply goes. It lives
/// on the stack of one run; arguments are valid until the command returns.
/// </summary>
public ref struct CommandContext
{
    private readonly CommandParts _parts;
    private readonly CommandViews _views;
    private RequestArguments _arguments;

    internal CommandContext(CommandParts parts, ClientSession session, ReplyWriter reply)
    {
        _parts = parts;
        Session = session;
        Reply = reply;
        _views = parts.Views;
        Keyspace = _views.Databases[session.Database];
        Spec = null!;
    }

    /// <summary>The keys of the database that the connection has selected.</summary>
    public IKeyspace Keyspace { get; private set; }

    /// <summary>Where the one reply goes.</summary>
    public ReplyWriter Reply { get; }

    /// <summary>The connection that asks.</summary>
    public ClientSession Session { get; }

    /// <summary>The process.</summary>
    public readonly IServerInfo Server => _views.Server;

    /// <summary>Who may do what.</summary>
    public readonly IUsers Users => _views.Users;

    /// <summary>The cluster, for those who run it.</summary>
    public readonly IClusterAdministration Cluster => _views.Cluster;

    /// <summary>The data of the cluster, for those who look after it.</summary>
    public readonly IDataAdministration Data => _views.Data;

    /// <inheritdoc cref="CommandViews.Diagnostics"/>
    public readonly INodeDiagnostics? Diagnostics => _views.Diagnostics;

    /// <summary>The snapshots.</summary>
    public readonly ISnapshots Snapshots => _views.Snapshots;

    /// <summary>How replication goes.</summary>
    public readonly Replica Replica => _views.Replica;

    /// <summary>The scripts of the node.</summary>
    public readonly IScripts Scripts => _views.Scripts;

    /// <summary>Who has subscribed to what.</summary>
    public readonly ISubscriptions Subscriptions => _views.Subscriptions;

    /// <inheritdoc cref="CommandParts.RedisVersion"/>
    public readonly string RedisVersion => _parts.RedisVersion;

    /// <summary>False if it reports a version before 7.2, for clients that reject unknown fields in a reply.</summary>
    internal readonly bool ShowsNewerFields =>
        !Version.TryParse(RedisVersion, out var version) || version >= new Version(7, 2);

    /// <summary>All commands.</summary>
    public readonly CommandTable Table => _parts.Table;

    /// <summary>The commands that this connection can name: none that is disabled, and some under new names.</summary>
    internal readonly CommandTable Names => _parts.Names.For(Session.User);

    /// <summary>What requests may cost.</summary>
    public readonly RequestLimits Limits => _parts.Limits;

    /// <summary>What this executor counted.</summary>
    public readonly CommandCounters Counters => Statistics.Counters;

    /// <summary>The command, or the subcommand, that executes.</summary>
    public CommandSpec Spec { get; internal set; }

    /// <summary>How many arguments there are, the name included.</summary>
    public readonly int Count => _arguments.Count;

    /// <summary>
    /// True for a command that another one executes: it can't be suspended, and answers at once what it would answer
    /// when its time is up.
    /// </summary>
    public bool IsNested { get; internal init; }

    /// <summary>See <see cref="Placement.IsClusterClient"/>.</summary>
    internal readonly bool IsClusterClient => Placement.IsClusterClient(Session);

    /// <summary>The node whose replica this one is, as the client must see it; null if this one is a master.</summary>
    internal readonly TopologyNode? MasterForClient =>
        IsClusterClient ? ClusterTopology.OwnMaster(Replica.Groups) : null;

    internal readonly SentinelView Sentinel => _parts.Sentinel;

    internal readonly CommandExecutor Executor => _parts.Executor;

    internal readonly CallStatistics Statistics => _parts.Statistics;

    internal readonly Connections Connections => _parts.Connections;

    internal readonly MemoryBudget Memory => _parts.Memory;

    internal readonly ClientTracking Tracking => _parts.Tracking;

    internal readonly EncodingLimits Encodings => _parts.Encodings;

    internal readonly RequestLimits InitialLimits => _parts.InitialLimits;

    internal readonly Authorization Authorization => _parts.Authorization;

    internal readonly Placement Placement => _parts.Placement;

    internal readonly ClientPause Pause => _parts.Pause;

    internal readonly BlockedClients Blocked => _parts.Blocked;

    internal readonly WaitQueues Waiters => _parts.Waiters;

    internal readonly RemovalQueue Removals => _parts.Removals;

    internal readonly WatchedKeys Watched => _parts.Watched;

    internal readonly RunningTransaction Running => _parts.Running;

    internal readonly CheckedStreams CheckedStreams => _parts.CheckedStreams;

    internal readonly ScriptCaller ScriptCaller => _parts.ScriptCaller;

    internal readonly FunctionLibraries Libraries => _parts.Libraries;

    internal readonly Lazy<ISearch>? Search => _parts.Search;

    internal readonly SearchFigures SearchFigures => _parts.SearchFigures;

    internal readonly LongScripts LongScripts => _parts.LongScripts;

    internal readonly IWatchLog? WatchLog => _views.WatchLog;

    internal readonly TimeProvider Time => _views.Time;

    [UnscopedRef]
    internal readonly ref readonly RequestArguments Arguments => ref _arguments;

    /// <summary>What CONFIG reads and changes.</summary>
    public readonly SettingTable Settings => _parts.Settings;

    /// <summary>What the node is to this connection, in Redis's words.</summary>
    internal readonly string Mode =>
        Session.SentinelOffset > 0 ? "sentinel" : Server.IsClusterMode ? "cluster" : "standalone";

    /// <summary>Null while changes stay on this node. One that loads may yet take over the cluster's.</summary>
    internal readonly SharedSettings? SharedSettings => Server.Loading ? null : _parts.SharedSettings;

    /// <summary>
    /// Since when the command executes, as a timestamp of the executor's clock, where it is timed. One that was
    /// suspended may set it back to when it began, so that the time in between counts as its own.
    /// </summary>
    internal long StartedAt { get; set; }

    internal bool IsSuspended { get; set; }

    /// <summary>True when a blocking command runs again. It was counted and monitored the first time.</summary>
    internal bool IsRepeated { get; set; }

    /// <summary>Set by a blocking command that has to wait, for its caller to take.</summary>
    internal Waiter? Waiter { get; set; }

    /// <summary>True for one group's share of a command, whose reply the client's node joins with others.</summary>
    internal readonly bool IsPart => !Session.ExpectedRegion.IsEmpty;

    /// <summary>True if a long command may run in slices, with other clients' commands in between.</summary>
    internal readonly bool MayRunInSlices => !Session.IsInRounds && (Session.Batch.Read is null || !Spec.HasKeys);

    /// <summary>Argument <paramref name="index"/>; 0 is the command's name.</summary>
    public readonly ReadOnlySpan<byte> this[int index]
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => _arguments[index];
    }

    /// <summary>All databases.</summary>
    public readonly DatabaseViews Databases => _views.Databases;

    /// <summary>Keys of all databases.</summary>
    public readonly long KeyCount => Replica.Data.UsedDatabases().Sum(static database => database.Keys);

    /// <summary>The keys of any database.</summary>
    public readonly IKeyspace Database(int index) => _views.Databases[index];

    /// <summary>Has the connection work on another database from now on.</summary>
    public void Select(int index)
    {
        Session.Database = index;
        Keyspace = _views.Databases[index];
    }

    /// <summary>
    /// Names a keyspace event of this command; they are published in this order when it ends. A command that names any
    /// gets none from <c>CollectionType.Events</c>. The events <c>new</c> and, after one that removes the last members,
    /// <c>del</c> are added for it.
    /// </summary>
    internal readonly void Notify(KeyEvent keyEvent, ReadOnlySpan<byte> key) =>
        Executor.NamedEvents?.Add((keyEvent, key.ToArray()));

    /// <summary>
    /// Replies with the error of a limit that Redis does not have. The transaction or script around the command is then
    /// rolled back, because a program written for Redis does not expect the command to fail.
    /// </summary>
    internal readonly void ExceedLimit(string error)
    {
        Reply.Error(error);
        Running.Exceed(error);
    }

    internal void Point(RequestArguments arguments) => _arguments = arguments;

    /// <summary>Replies with an error, and returns false.</summary>
    internal readonly bool Refuse(ReadOnlySpan<byte> error)
    {
        Reply.Error(error);
        return false;
    }

    /// <inheritdoc cref="Refuse(ReadOnlySpan{byte})"/>
    internal readonly bool Refuse(string error)
    {
        Reply.Error(error);
        return false;
    }

    /// <summary>Has a command that has begun run again when its state is over. Its reply so far is dropped.</summary>
    public void Suspend(IContinuation state)
    {
        ArgumentNullException.ThrowIfNull(state);
        if (IsNested)
            throw new InvalidOperationException($"'{Spec.Name}' can't wait within another command.");
        (Session.Continuation, IsSuspended) = (state, true);
    }

    /// <summary>Has a command that has not begun admitted again after a wait.</summary>
    internal Verdict Await(Wait wait)
    {
        (Session.Wait, Session.Continuation, IsSuspended) = (wait, null, true);
        return Verdict.Wait;
    }

    /// <summary>True when argument <paramref name="index"/> is <paramref name="word"/>, in any case.</summary>
    public readonly bool Is(int index, ReadOnlySpan<byte> word) => Ascii.EqualsIgnoreCase(this[index], word);

    /// <summary>
    /// Argument <paramref name="index"/> with each byte as one character, so that an error can repeat any bytes; up to
    /// a NUL, where Redis's C strings end.
    /// </summary>
    public readonly string Text(int index)
    {
        var bytes = this[index];
        var end = bytes.IndexOf((byte)0);
        return Encoding.Latin1.GetString(end < 0 ? bytes : bytes[..end]);
    }

    /// <summary>
    /// Reads argument <paramref name="index"/> as an integer, or answers Redis's error and returns false.
    /// </summary>
    public readonly bool TryInteger(int index, out long value)
    {
        if (AsciiInteger.TryParse(this[index], out value))
            return true;
        Reply.Error(Errors.NotAnInteger);
        return false;
    }

    /// <summary>Adds two integers, or answers Redis's error for an overflow and returns false.</summary>
    public readonly bool TryAdd(long value, long delta, out long sum)
    {
        sum = unchecked(value + delta);
        // Overflow: both operands have one sign, and the sum the other.
        if (((value ^ sum) & (delta ^ sum)) >= 0)
            return true;
        Reply.Error(Errors.Overflow);
        return false;
    }

    /// <summary>
    /// Whether argument <paramref name="index"/> is short enough for a <see cref="GlobPattern"/>; answers the error and
    /// returns false where it is not.
    /// </summary>
    public readonly bool IsPattern(int index)
    {
        var length = this[index].Length;
        if (length <= GlobPattern.MaxBytes)
            return true;
        ExceedLimit(Errors.PatternTooLong(length));
        return false;
    }

    /// <summary>
    /// Reads argument <paramref name="index"/> as the milliseconds that something may take, or answers Redis's error
    /// and returns false.
    /// </summary>
    public readonly bool TryTimeout(int index, out long timeoutMs)
    {
        if (!AsciiInteger.TryParse(this[index], out timeoutMs))
            Reply.Error("ERR timeout is not an integer or out of range"u8);
        else if (timeoutMs < 0)
            Reply.Error("ERR timeout is negative"u8);
        else
            return true;
        return false;
    }
}

/// <summary>
/// Is told of every command that is executed, before and after. Calls are nested where one command executes others.
/// </summary>
public interface ICommandObserver
{
    /// <summary>A command is about to be executed.</summary>
    void OnExecuting(ref readonly CommandContext context);

    /// <summary>It has been, or it threw.</summary>
    void OnExecuted(ref readonly CommandContext context);

    /// <summary>The leader has run a command for a client of this node.</summary>
    void OnRelayed(ref readonly CommandContext context)
    {
    }
}
