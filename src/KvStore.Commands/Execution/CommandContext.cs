using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Text;
using KvStore.Commands.Sessions;
using KvStore.Commands.Values;
using KvStore.Commands.Views;
using KvStore.Commands.Views.Modules;
using KvStore.Commands.Views.Settings;
using KvStore.Commands.Views.Statistics;
using KvStore.Commands.Views.Types;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Execution;

/// <summary>
/// All that a data command can touch: its arguments, the keyspace, its reply and its events. It lives on the stack of
/// one run, and the arguments are valid until the command returns. The server's own commands see more of the node,
/// through the extension properties of <c>ServerContext</c>.
/// </summary>
public ref struct CommandContext
{
    private RequestArguments _arguments;

    internal CommandContext(CommandHost host, ICommandClient client, IKeyspace keyspace, ReplyWriter reply)
    {
        Host = host;
        Client = client;
        Keyspace = keyspace;
        Reply = reply;
        Spec = null!;
    }

    /// <summary>The keys of the database that the connection has selected.</summary>
    public IKeyspace Keyspace { get; internal set; }

    /// <summary>Where the one reply goes.</summary>
    public ReplyWriter Reply { get; }

    /// <summary>The command, or the subcommand, that executes.</summary>
    public CommandSpec Spec { get; internal set; }

    /// <summary>How many arguments there are, the name included.</summary>
    public readonly int Count => _arguments.Count;

    /// <summary>All commands and types.</summary>
    public readonly CommandTable Table => Host.Table;

    /// <summary>The bounds on requests and replies.</summary>
    public readonly RequestLimits Limits => Host.Limits;

    /// <summary>
    /// True for a command that another one executes: it can't be suspended, and answers at once what it would answer
    /// when its time is up.
    /// </summary>
    public bool IsNested { get; internal init; }

    /// <summary>For this project and the server only.</summary>
    internal CommandHost Host { get; }

    internal ICommandClient Client { get; }

    [UnscopedRef]
    internal readonly ref readonly RequestArguments Arguments => ref _arguments;

    internal readonly ReplicaFacts Facts => new(Host.Replica);

    internal readonly LookupCounts Lookups => Host.Lookups;

    internal readonly EncodingLimits Encodings => Host.Encodings;

    internal readonly ModuleDefaults Defaults => Host.Defaults;

    internal readonly CheckedStreams CheckedStreams => Host.CheckedStreams;

    internal readonly ModuleCaches Caches => Host.Caches;

    internal readonly TimeProvider Time => Host.Time;

    /// <summary>False if it reports a version before 7.2, for clients that reject unknown fields in a reply.</summary>
    internal readonly bool ShowsNewerFields => Host.ShowsNewerFields;

    /// <inheritdoc cref="ICommandClient.IsPart"/>
    internal readonly bool IsPart => Client.IsPart;

    /// <summary>True if a long command may run in slices, with other clients' commands in between.</summary>
    internal readonly bool MayRunInSlices => Client.MayRunInSlices(Spec);

    /// <summary>
    /// Since when the command executes, as a timestamp of the executor's clock, where it is timed. One that was
    /// suspended may set it back to when it began, so that the time in between counts as its own.
    /// </summary>
    internal long StartedAt { get; set; }

    internal bool IsSuspended { get; set; }

    /// <summary>True when a blocking command runs again. It was counted and monitored the first time.</summary>
    internal bool IsRepeated { get; set; }

    /// <summary>Set by a blocking command that has to wait, for its caller to take.</summary>
    internal IWaiter? Waiter { get; set; }

    /// <summary>Argument <paramref name="index"/>; 0 is the command's name.</summary>
    public readonly ReadOnlySpan<byte> this[int index]
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => _arguments[index];
    }

    /// <summary>
    /// Names a keyspace event of this command; they are published in this order when it ends. A command that names any
    /// gets none from <c>CollectionType.Events</c>. The events <c>new</c> and, after one that removes the last members,
    /// <c>del</c> are added for it.
    /// </summary>
    internal readonly void Notify(KeyEvent keyEvent, ReadOnlySpan<byte> key) =>
        Host.NamedEvents?.Add((keyEvent, key.ToArray()));

    /// <summary>
    /// Replies with the error of a limit that Redis does not have. The transaction or script around the command is then
    /// rolled back, because a program written for Redis does not expect the command to fail.
    /// </summary>
    internal readonly void ExceedLimit(string error)
    {
        Reply.Error(error);
        Host.OnLimitExceeded(error);
    }

    /// <summary>
    /// Notes that a write to one key changes another, which the command does not name. A rebalance then asks for the
    /// pins that keep the two together.
    /// </summary>
    internal readonly void NoteCrossing(ReadOnlySpan<byte> key, ReadOnlySpan<byte> other)
    {
        var (groups, nowMs) = (Host.Replica.Groups, Host.Replica.ElapsedMs);
        if (groups.IsRouting || Slot.OfKey(key) == Slot.OfKey(other))
            return;
        groups.Crossings.Note(Spec.Name, Keyspace.Database, key, nowMs);
        groups.Crossings.Note(Spec.Name, Keyspace.Database, other, nowMs);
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
        (Client.Continuation, IsSuspended) = (state, true);
    }

    /// <summary>Whether the user may run this call with any key that it finds.</summary>
    internal readonly bool MayReadAnyKey() => Host.MayReadAnyKey(in this);

    /// <summary>A test of the user's permission for the keys that this call finds, which it does not name.</summary>
    internal readonly Func<byte[], bool> ReadableKeys() => Host.ReadableKeys(in this);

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
