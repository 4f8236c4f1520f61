using System.Text;
using KvStore.Commands.Execution;
using KvStore.Commands.Sessions;
using KvStore.Commands.Users;
using KvStore.Core;
using KvStore.Core.Binary;
using KvStore.Core.Replication.Consensus;
using KvStore.Core.Replication.Consistency;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Storage;
using KvStore.Serving.Forwarding.Links;
using KvStore.Serving.Pipeline.Resuming;
using KvStore.Serving.Pipeline.Tracking;
using KvStore.Serving.Sessions;

namespace KvStore.Serving.Forwarding.Callee;

/// <summary>The fields of a request that its session and batch do not hold.</summary>
/// <param name="Number">Grows with each request of the connection.</param>
/// <param name="Watch">The number of the connection's last WATCH; 0 for none.</param>
/// <param name="IsForLeader">True if the caller took this node for the leader.</param>
/// <param name="IsLarge">True if its memory should not be kept for the next one.</param>
internal readonly record struct Request(long Number, long Watch, bool IsForLeader, bool IsLarge)
{
    /// <summary>Its size on the link.</summary>
    public long SizeBytes { get; init; }

    /// <summary>Level one unless it has receipts, and so the other fields. Above leader it runs in a round.</summary>
    public ConsistencyLevel Level { get; init; }

    /// <summary>True if it must not run twice.</summary>
    public bool MayWrite { get; init; }

    /// <summary>True if it was sent before, and may have run.</summary>
    public bool IsRepeat { get; init; }

    /// <summary>For a repeat: a number of the commits, or of the former leader, up to which it has not.</summary>
    public long Since { get; init; }

    /// <summary>For a repeat at level leader: the node that may have run it.</summary>
    public IncarnationId FormerLeader { get; init; }

    /// <summary>For such a repeat: whether it was in that node's queues at <see cref="Since"/>.</summary>
    public bool WasBlocked { get; init; }

    public ClientId Client { get; init; }
}

/// <summary>Reads the frames of <see cref="RequestFormat"/> and the tracking options into a remote session.</summary>
internal sealed class RequestReader(CommandTable table, Quorum quorum, ClientTracking tracking)
{
    private const int RetainedBytes = 64 * 1024;

    /// <summary>Parsed users are kept up to this number, and then parsed again.</summary>
    private const int MaxUsers = 1024;

    private const string Unlimited = "~* &* +@all";

    private readonly Dictionary<(string Name, string Rules), User> _users = [];

    /// <summary>Reads a request into a session and its batch.</summary>
    /// <exception cref="FormatException">The request is malformed.</exception>
    public Request Read(ref ByteReader from, RemoteSession remote, IncarnationId caller)
    {
        var (session, flags) = (remote.Session, (RequestFlags)from.Byte());
        if (remote.Request is not null)
            throw from.Malformed("a second request for one session");
        var receipt = flags.HasFlag(RequestFlags.Receipt) ? ReadReceipt(ref from, caller) : default;
        ReadDatabase(ref from, remote);
        session.RespVersion = flags.HasFlag(RequestFlags.Resp3) ? 3 : 2;
        session.Chosen = new ChosenLevels(new(ReadLevel(ref from)), new(ReadLevel(ref from)), ReadLevel(ref from));
        var (number, watch) = (from.Number(), from.Number());
        if (session.Tracking is { Mode: not TrackingMode.Broadcast } options)
            options.Mode = flags.HasFlag(RequestFlags.TracksReads) ? TrackingMode.Default : TrackingMode.OptIn;

        if (session.User == User.Anonymous)
            throw from.Malformed("a request without a user");
        session.ExpectedRegion = flags.HasFlag(RequestFlags.Region) ? from.Region() : default;
        session.Remote!.Doubt =
            flags.HasFlag(RequestFlags.Doubt) ? new(from.ShortText(), from.Incarnation(), from.Number()) : null;
        if (flags.HasFlag(RequestFlags.Writes))
        {
            var own = quorum.NoteAsWritten(from.Vector(), session.ForwardedWrites);
            session.KnownNumber = Math.Max(session.KnownNumber, own);
        }

        ReadCommands(ref from, remote, flags.HasFlag(RequestFlags.Transaction));
        return receipt with
        {
            Number = number,
            Watch = watch,
            IsForLeader = flags.HasFlag(RequestFlags.ForLeader),
            IsLarge = from.Position > RetainedBytes,
            SizeBytes = from.Position,
        };
    }

    /// <summary>Applies the connection's address and user.</summary>
    public void ReadClient(ref ByteReader from, ClientSession session) =>
        (session.Address, session.User) = (from.ShortText(), FindUser(from.Block().Span, from.Block().Span));

    /// <summary>Applies a <see cref="FrameKind.Numbers"/>.</summary>
    public static void ReadNumbers(ref ByteReader from, ClientSession session, Bindings bindings)
    {
        var id = new UInt128(from.UInt64(), from.UInt64());
        var binding = bindings.Find(id, ticket: from.UInt64());
        if (session.Numbering is not { } numbering || numbering.Session != id || numbering.Binding != binding)
            session.Numbering = numbering = new(session, id, binding);
        (var acknowledged, numbering.BatchStart) = (from.Number(), from.Number());
        numbering.Places.Clear();
        for (var left = from.Count(sizeof(int)); left > 0; left--)
            numbering.Places.Add(from.Int32());
        (numbering.PartLabel, numbering.ReplyPlace) = (from.Block().ToArray(), default);
        numbering.PointAt(0);
        numbering.Acknowledge(acknowledged);
        binding?.Journal.Add(from.Rest().Span);
    }

    /// <summary>Applies the connection's options of CLIENT TRACKING.</summary>
    public void ReadTracking(ref ByteReader from, ClientSession session)
    {
        var (isOn, skipsOwnWrites, isBroadcast) = (from.Flag(), from.Flag(), from.Flag());
        if (!isOn)
        {
            tracking.Stop(session);
            return;
        }
        // The prefixes replace the earlier ones.
        if (isBroadcast || session.Tracking is { Mode: TrackingMode.Broadcast })
            tracking.Stop(session);
        var tracker = tracking.Start(session);
        tracker.State.SkipsOwnWrites = skipsOwnWrites;
        tracker.State.Mode = isBroadcast ? TrackingMode.Broadcast : TrackingMode.Default;
        while (!from.IsEmpty)
            tracking.Broadcasts.Add(tracker, from.Block().ToArray());
    }

    private static void ReadDatabase(ref ByteReader from, RemoteSession remote)
    {
        var (session, state, flags) = (remote.Session, remote.Session.Remote!, from.Byte());
        session.IgnoresUses = flags >= RequestFormat.IgnoresUses;
        state.Trace = (flags & RequestFormat.IsMonitored) == 0 ? null : new(remote.Commands);
        var (database, limit) = (flags % RequestFormat.IsMonitored, StorageKey.FirstDatabases);
        state.Databases = StorageKey.FirstDatabases;
        if (database == RequestFormat.HasFurtherDatabases)
            (database, state.Databases, limit) = (from.UInt16(), from.UInt16(), StorageKey.MaxDatabases);
        session.Database = database;
        if (database >= limit || state.Databases > StorageKey.MaxDatabases)
            throw from.Malformed("an unknown database");
    }

    // Of a transaction that the caller has queued, only the leading EXEC goes into the batch.
    private void ReadCommands(ref ByteReader from, RemoteSession remote, bool isTransaction)
    {
        remote.Arguments.Clear();
        var transaction = remote.Session.Transaction = isTransaction ? new Transaction() : null;
        while (!from.IsEmpty)
        {
            var arguments = RequestFormat.ReadCommand(ref from, remote.Arguments);
            var spec = table.Find(arguments[0]) ?? throw from.Malformed("an unknown command");
            if (transaction is null || remote.Commands.Count == 0)
            {
                remote.Commands.Add(spec, arguments);
                continue;
            }

            if (spec.Role == TransactionRole.Executes)
            {
                transaction = null;
                continue;
            }

            spec = spec.Resolve(arguments);
            if (spec?.Accepts(arguments.Count) != true || !RequestFormat.RunsRemotely(spec))
                throw from.Malformed("a command that this node does not run for others");
            transaction.Add(spec, arguments, spec.MaxWrittenBytes(arguments));
        }
    }

    private User FindUser(ReadOnlySpan<byte> name, ReadOnlySpan<byte> rules)
    {
        var key = (
            Name: Encoding.Latin1.GetString(name), Rules: rules.IsEmpty ? Unlimited : Encoding.Latin1.GetString(rules));
        if (_users.TryGetValue(key, out var user))
            return user;
        if (_users.Count >= MaxUsers)
            _users.Clear();
        return _users[key] = new User(key.Name.TrimEnd(User.JobSuffix), RuleBuilder.Read(table, key.Rules, []))
        {
            IsJob = key.Name.EndsWith(User.JobSuffix),
        };
    }

    private static Request ReadReceipt(ref ByteReader from, IncarnationId caller)
    {
        var request = new Request
        {
            Level = ReadLevel(ref from),
            MayWrite = from.Flag(),
            IsRepeat = from.Flag(),
            Since = from.Number(),
            Client = new ClientId(caller, from.Number()),
        };
        return request.Level switch
        {
            ConsistencyLevel.Leader => request with { FormerLeader = from.Incarnation(), WasBlocked = from.Flag() },
            > ConsistencyLevel.Leader => request,
            _ => throw from.Malformed("a receipt at a level that has none"),
        };
    }

    private static ConsistencyLevel ReadLevel(ref ByteReader from) =>
        (ConsistencyLevel)from.Byte() is <= ConsistencyLevel.Linearizable and var level
            ? level
            : throw from.Malformed("an unknown consistency level");
}
