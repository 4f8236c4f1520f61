using System.Text;
using KvStore.Commands.Execution;
using KvStore.Core.Flow;
using KvStore.Core.Replication.Tiering;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;
using KvStore.Serving.Sessions;

namespace KvStore.Serving.Pipeline.Waits;

/// <summary>Has a command wait for its cold values, while other clients run. Used on the store's turn.</summary>
internal sealed class ColdKeys(ColdTier tier)
{
    /// <summary>Half of what is kept of recent reads.</summary>
    public const int MaxBytes = 8 << 20;

    /// <summary>The bound for a key of which a command may need little, and for the commands behind it.</summary>
    private const int FewBytes = 256 * 1024;

    private const int CommandsAhead = 32;

    /// <summary>Other reads may displace a command's values before it has all. Then it reads them itself.</summary>
    private const int MaxWaits = 16;

    /// <summary>After one unreadable value, so much of a command's values is checked for further ones.</summary>
    private const int CheckedBytes = 64 << 20;
    private const int CheckedMembers = 1 << 20;

    private byte[] _name = [];

    /// <summary>False if it is certain that a command needs no cold value.</summary>
    public bool MayNeed(CommandSpec spec, in RequestArguments arguments, ClientSession session)
    {
        var use = UseOf(spec, arguments);
        if (use == ValueUse.None)
            return false;
        if (use == ValueUse.Unnamed || session.Command.ColdWaits > 0)
            return true;
        if (spec.ExecutesOthers || spec.MayUseSeveralKeys)
            return true;
        var key = arguments[spec.Keys.First];
        if (tier.BytesOf(new StorageKey(session.Database, key).In(ref _name)) > 0)
            return true;
        tier.Counters.Hits++;
        return false;
    }

    /// <summary>Fetches the values of a batch's current command, and of those that follow if it waits.</summary>
    public ColdFetch Fetch(CommandSpec spec, in RequestArguments arguments, CommandBatch batch, ClientSession session)
    {
        var fetch = new ColdFetch(MaxBytes);
        Fetch(spec, arguments, session, ref fetch);
        if (session.Command.ColdWaits > 0)
            return fetch;
        if (fetch.HasColdValues)
            tier.Counters.Misses++;
        else
            tier.Counters.Hits++;
        if (fetch.Wait is not null)
            Fetch(batch, CommandsAhead, session, FewBytes);
        return fetch;
    }

    /// <summary>Fetches the values of a request before its round, whose draft cannot wait.</summary>
    public Wait? ForRound(CommandBatch batch, ClientSession session)
    {
        if (!tier.IsInUse || session.Continuation is not null)
            return null;
        if (session.Reruns.Repairs is { } repairs && !repairs.Test())
            return repairs;
        return Bounded(Fetch(batch, batch.Count, session, MaxBytes), session);
    }

    /// <summary>
    /// The wait of a command that has met an unreadable value. Damage seldom comes alone, so its other values are read
    /// first. Otherwise it would run once for each damaged one.
    /// </summary>
    public Wait ForRepairs(CommandSpec spec, in RequestArguments arguments, ClientSession session)
    {
        var fetch = new ColdFetch(CheckedBytes) { IsScan = true, MaxMembers = CheckedMembers };
        Fetch(spec, arguments, session, ref fetch);
        var lastRead = fetch.Wait;
        Stack<Wait>? repairs = null;
        return new Condition("disk", () =>
        {
            if (lastRead is { IsOver: false })
                return false;
            repairs ??= new(tier.Repairs);
            while (repairs.TryPeek(out var repair) && repair.IsOver)
                repairs.Pop();
            return repairs.Count == 0;
        });
    }

    /// <summary>Whether a single command may have written by the time it reads a cold value.</summary>
    public bool WritesColdKey(CommandSpec spec, in RequestArguments arguments, ClientSession session)
    {
        if (spec is not { Writes: true, ExecutesOthers: false })
            return false;
        if (!NamesValues(UseOf(spec, arguments)))
            return false;
        foreach (var i in spec.KeysIn(arguments))
        {
            if (tier.BytesOf(new StorageKey(session.Database, arguments[i]).In(ref _name)) > 0)
                return true;
        }
        return false;
    }

    /// <summary>Counts a wait of a connection's command. Returns null if it has had too many.</summary>
    public static Wait? Bounded(Wait? wait, ClientSession session)
    {
        if (wait is null || session.Command.ColdWaits == MaxWaits)
        {
            session.Command.ColdWaits = 0;
            return null;
        }
        session.Command.ColdWaits++;
        return wait;
    }

    /// <summary>Whether a command that finds its cold values itself may fetch them, and wait.</summary>
    public static bool MayAwait(ref readonly CommandContext context) =>
        context is { Replica.Cold.IsInUse: true, IsNested: false, Session.IsInRounds: false };

    /// <summary>Suspends such a command, which has changed nothing yet. False if it should go on.</summary>
    public static bool TryAwait(ref CommandContext context, Wait? read)
    {
        if (read is null || Bounded(read, context.Session) is null)
            return false;
        context.Await(read);
        return true;
    }

    private static bool NamesValues(ValueUse use) => use is not (ValueUse.None or ValueUse.Unnamed);

    private static ValueUse UseOf(CommandSpec spec, in RequestArguments arguments)
    {
        if (spec.ValueUse == ValueUse.ByPath)
            return NamesOnlyRoots(arguments) ? ValueUse.None : ValueUse.All;
        if (spec.ValueUse != ValueUse.ByOption)
            return spec.ValueUse;
        for (var i = 3; i < arguments.Count; i++)
        {
            if (Ascii.EqualsIgnoreCase(arguments[i], "GET"u8) || arguments[i] is [(byte)'I' or (byte)'i', ..])
                return ValueUse.All;
        }
        return ValueUse.None;
    }

    // JSON.MSET has a path in every third argument.
    private static bool NamesOnlyRoots(in RequestArguments arguments)
    {
        for (var i = 2; i < arguments.Count; i += 3)
        {
            if (arguments[i] is not [(byte)'$' or (byte)'.'])
                return false;
        }
        return true;
    }

    private Wait? Fetch(CommandBatch batch, int commands, ClientSession session, int maxBytes)
    {
        var fetch = new ColdFetch(maxBytes);
        for (var at = batch.Next; at < Math.Min(batch.Next + commands, batch.Count) && fetch.BytesLeft > 0; at++)
            Fetch(batch[at].Command as CommandSpec, batch.ArgumentsOf(in batch[at]), session, ref fetch);
        return fetch.Wait;
    }

    private void Fetch(CommandSpec? spec, in RequestArguments arguments, ClientSession session, ref ColdFetch fetch)
    {
        spec = spec?.Resolve(arguments);
        if (spec?.Accepts(arguments.Count) != true)
            return;
        var use = UseOf(spec, arguments);
        if (!NamesValues(use))
            return;
        if (spec.Role == TransactionRole.Executes && session.Transaction is { } transaction)
        {
            foreach (ref readonly var queued in transaction.Commands)
                Fetch(queued.Command as CommandSpec, transaction.ArgumentsOf(queued), session, ref fetch);
        }
        foreach (var i in spec.DeclaredKeysIn(arguments))
            FetchKey(new StorageKey(session.Database, arguments[i]), use, arguments, ref fetch);
    }

    private void FetchKey(StorageKey key, ValueUse use, in RequestArguments arguments, ref ColdFetch fetch)
    {
        var bytes = tier.BytesOf(key.In(ref _name));
        if (bytes <= 0)
            return;
        switch (use)
        {
            case ValueUse.All:
            case ValueUse.Some when bytes <= FewBytes:
                tier.FetchAll(key.In(ref _name), ref fetch);
                break;
            case ValueUse.Fields:
                for (var i = 2; i < arguments.Count; i++)
                    FetchMember(key, KeyType.Hash, arguments[i], ref fetch);
                break;
            default:
                // A plain string or a document is read whole.
                tier.Fetch(key.In(ref _name), ref fetch);
                FetchMember(key, KeyType.Json, "$"u8, ref fetch);
                if (use != ValueUse.Some)
                    FetchChunks(key, use, arguments, ref fetch);
                break;
        }
    }

    private void FetchMember(StorageKey key, KeyType type, scoped ReadOnlySpan<byte> member, ref ColdFetch fetch) =>
        tier.Fetch(new StorageKey(key.Database, key.Key, type, member).In(ref _name), ref fetch);

    // Those of a large string, from the offset in the second argument.
    private void FetchChunks(StorageKey key, ValueUse use, in RequestArguments arguments, ref ColdFetch fetch)
    {
        if (!AsciiInteger.TryParse(arguments[2], out var first) || first < 0)
            return;
        if (use == ValueUse.Bit)
            first /= 8;
        if (first >= Chunks.MaxStringBytes)
            return;
        var last = use == ValueUse.Offset ? LastOffset(first, arguments[3]) : first;
        var end = Math.Min(Chunks.MaxStringBytes, first + MaxBytes);
        Span<byte> name = stackalloc byte[Chunks.NameBytes];
        for (var at = first; at < end; at += Chunks.Bytes)
        {
            FetchMember(key, KeyType.Chunks, Chunks.NameOf((int)(at / Chunks.Bytes), name), ref fetch);
            if (at / Chunks.Bytes >= last / Chunks.Bytes)
                break;
        }
    }

    // The argument is the end of GETRANGE, or the value of SETRANGE.
    private static long LastOffset(long first, ReadOnlySpan<byte> argument)
    {
        if (AsciiInteger.TryParse(argument, out var end) && end >= first)
            return end;
        return first + argument.Length;
    }
}
