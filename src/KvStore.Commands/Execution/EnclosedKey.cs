using KvStore.Commands.Sessions;
using KvStore.Core.Replication.Consistency;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Execution;

/// <summary>
/// The single key of a transaction or script at level linearizable. It must be known in advance: a ballot is for one
/// key, and several ballots are not atomic.
/// </summary>
/// <param name="Key">The storage key; null if there is none, and so nothing to ask the voters.</param>
/// <param name="Writes">Whether it may be written.</param>
/// <param name="Refusal">Why the transaction or script cannot run at this level; null if it can.</param>
internal readonly record struct EnclosedKey(byte[]? Key, bool Writes, string? Refusal)
{
    /// <summary>
    /// The most commands in a transaction or script. Each may stamp a version, and all versions must stay below the
    /// ballot's limit, which is checked once.
    /// </summary>
    public const int MaxCommands = QuorumRound.MaxKeys;

    // EVAL script numkeys key ...
    private const int FirstScriptKey = 3;

    /// <summary>Finds the key of the command that is about to run.</summary>
    public delegate EnclosedKey Finder(ref readonly CommandContext context);

    /// <summary>The key that is passed to a script.</summary>
    public static EnclosedKey OfScript(ref readonly CommandContext context)
    {
        if (!AsciiInteger.TryParse(context[2], out var keys) || keys <= 0 || context.Count <= FirstScriptKey)
            return default;
        if (keys > 1)
            return Refused(Errors.OtherKeyInScript);
        var key = context[FirstScriptKey];
        return key.Length > context.Limits.MaxKeyBytes
            ? Refused(RequestError.KeyTooLong(key.Length, context.Limits).Message)
            : new(new StorageKey(context.Session.Database, key).ToArray(), context.Spec.MayWrite, null);
    }

    /// <summary>The key of all queued commands and of the watch.</summary>
    public static EnclosedKey OfTransaction(ref readonly CommandContext context)
    {
        // EXEC itself reports a transaction that is missing or aborted.
        if (context.Session.Transaction is not { IsAborted: false } transaction)
            return default;
        if (transaction.Count > MaxCommands)
            return Refused(Errors.TooManyInBallot);
        byte[]? key = null;
        foreach (ref readonly var command in transaction.Commands)
        {
            var spec = (CommandSpec)command.Command;
            if (!CommandLevels.IsLinearizable(spec))
                return Refused(Errors.NotAtThisLevel(spec));
            if (spec.Members.Positions.First > 0)
                return Refused(Errors.MembersInTransaction(spec));
            var arguments = transaction.ArgumentsOf(command);
            key ??= arguments[1].ToArray();
            if (!IsAllOf(spec, arguments, key))
                return Refused(Errors.SeveralKeysInTransaction);
        }
        return WithWatch(key, transaction, context.Session);
    }

    /// <summary>Whether a ballot can cover a command, and the command uses only this key and no member.</summary>
    public static bool IsAllOf(CommandSpec spec, RequestArguments arguments, ReadOnlySpan<byte> key)
    {
        for (var i = 1; i < arguments.Count; i++)
        {
            if (spec.Keys.Contains(i, arguments.Count) && !arguments[i].SequenceEqual(key))
                return false;
        }
        return CommandLevels.IsLinearizable(spec) && spec.Members.Positions.First == 0;
    }

    // The voters are not asked whether any other key has changed.
    private static EnclosedKey WithWatch(byte[]? key, Transaction transaction, ClientSession session)
    {
        var watched = session.Watch?.Keys ?? [];
        var name = key is not null ? new StorageKey(session.Database, key).ToArray()
            : watched.Count > 0 ? watched[0]
            : null;
        return watched.TrueForAll(k => k.AsSpan().SequenceEqual(name))
            ? new EnclosedKey(name, transaction.MayWrite, Refusal: null)
            : Refused(Errors.SeveralKeysInTransaction);
    }

    private static EnclosedKey Refused(string why) => new(null, Writes: false, why);
}
