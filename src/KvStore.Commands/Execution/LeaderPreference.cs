using System.Buffers.Text;
using System.Runtime.CompilerServices;
using KvStore.Commands.Sessions;
using KvStore.Commands.Views;
using KvStore.Core.Replication.Consistency;
using KvStore.Core.Replication.Leader;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Execution;

/// <summary>
/// Finds the blind writes that go to the leader because of the data that they replace. A delete does, so that its reply
/// is exact. So does the reset of a counter, which a concurrent increment of the old value would otherwise overwrite.
/// A read-only script on a Bloom filter goes there too, or a follower that lags would give false negatives.
/// </summary>
/// <remarks>
/// A key that is absent here stays local, or every new key and every cache invalidation that misses would need the
/// leader. Used on the store's turn.
/// </remarks>
internal sealed class LeaderPreference(CommandViews views)
{
    /// <summary>Room for any 64-bit integer with the 17 decimals that INCRBYFLOAT prints.</summary>
    private const int MaxNumberBytes = 40;

    private readonly Leadership _leadership = views.Replica.Leadership;
    private byte[] _name = [];

    /// <summary>Whether a call could prefer the leader, judged without the data.</summary>
    public static bool MayApply(CommandSpec spec, in RequestArguments arguments) =>
        MayBeHandedBack(spec) || (spec.Assigns is { } assigns && AssignsNumber(assigns, arguments));

    /// <summary>Whether a replica of another group may hand a call back for its leader.</summary>
    public static bool MayBeHandedBack(CommandSpec spec) => spec.IsDelete || spec.IsReadOnlyScript;

    /// <summary>Whether a call at level one goes to the leader now.</summary>
    public bool Applies(CommandSpec spec, in RequestArguments arguments, ClientSession session) =>
        !spec.IsDelete ? ResetsCounter(spec, arguments, session) || ReadsFilter(spec, arguments, session)
        : MayAskLeader(session) ? Finds(spec, arguments, session, static type => type != KeyType.None)
        : IsRequired(spec, arguments, session);

    /// <summary>Whether a call cannot run here instead, because it deletes a type that the leader orders.</summary>
    public bool IsRequired(CommandSpec spec, in RequestArguments arguments, ClientSession session) =>
        spec.IsDelete && UsesOtherLeader(session)
        && Finds(spec, arguments, session, static type => type != KeyType.Hash && type.IsCollection());

    /// <summary>Whether a call prefers the leader because it replaces a number with a number.</summary>
    /// <remarks>The arguments are tested first, so that other values cost no lookup.</remarks>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public bool ResetsCounter(CommandSpec spec, in RequestArguments arguments, ClientSession session) =>
        spec.Assigns is { } assigns && AssignsNumber(assigns, arguments) && ReplacesNumber(assigns, arguments, session);

    private bool ReadsFilter(CommandSpec spec, in RequestArguments arguments, ClientSession session) =>
        spec.IsReadOnlyScript && MayAskLeader(session)
        && Finds(spec, arguments, session, static type => type == KeyType.Sketch);

    private bool UsesOtherLeader(ClientSession session) =>
        session.Levels.OfOrderedWrites == ConsistencyLevel.Leader && !_leadership.IsLeading;

    private bool MayAskLeader(ClientSession session) =>
        UsesOtherLeader(session) && !session.SkipsLeader && _leadership.Followed is not null;

    private bool Finds(CommandSpec spec, in RequestArguments arguments, ClientSession session, Predicate<KeyType> test)
    {
        foreach (var i in Admission.DeclaredKeys(spec, arguments))
        {
            if (test(views.Databases[session.Database].TypeOf(arguments[i])))
                return true;
        }
        return false;
    }

    private bool ReplacesNumber(Assignments assigns, in RequestArguments arguments, ClientSession session)
    {
        // A write that is handed back could not fall back to this replica if the leader failed.
        if (session.Remote is not null || !MayAskLeader(session))
            return false;
        for (var i = assigns.FirstValue; i < assigns.End(arguments.Count); i += 2)
        {
            if (!IsNumber(arguments[i]))
                continue;
            var name = assigns.NamesFields
                ? new StorageKey(session.Database, arguments[1], KeyType.Hash, arguments[assigns.NameOf(i)])
                : new StorageKey(session.Database, arguments[assigns.NameOf(i)]);
            if (views.Replica.Data.Live.TryGetOwn(name.In(ref _name), out var old) && IsNumber(old.Value))
                return true;
        }
        return false;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static bool AssignsNumber(Assignments assigns, in RequestArguments arguments)
    {
        for (int i = assigns.FirstValue, end = assigns.End(arguments.Count); i < end; i += 2)
        {
            if (IsNumber(arguments[i]))
                return true;
        }
        return false;
    }

    // Digits, signs and the point all lie between '+' and '9'.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static bool IsNumber(ReadOnlySpan<byte> text) =>
        text is [>= (byte)'+' and <= (byte)'9', ..] && text.Length <= MaxNumberBytes && IsDecimal(text);

    private static bool IsDecimal(ReadOnlySpan<byte> text) =>
        !text.ContainsAnyExceptInRange((byte)'0', (byte)'9')
        || (Utf8Parser.TryParse(text, out double _, out var length) && length == text.Length);
}
