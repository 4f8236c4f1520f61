using KvStore.Commands.Execution.Slices;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Execution;

/// <summary>Surrounds the method of a command with what its traits ask for.</summary>
internal static class MethodWrappers
{
    public static CommandMethod Around(CommandSpec spec, CommandMethod method)
    {
        if (NeedsCounting(spec))
            method = KeyCounting.Before(method);
        if (spec.Has(CommandTraits.Audited) || spec.TraitsOfCall is not null)
            method = Audit.After(method);
        if (spec.Has(CommandTraits.NoTouch))
            method = NoTouch.Around(method);
        if (spec.Writes && MayWriteSeveralEntries(spec))
            method = AtomicWrites.Around(method);
        if (HasKeysUnknownToParser(spec))
            method = KeyLengthCheck.Before(method);
        return method;
    }

    // The keys of OBJECT and MEMORY are not counted, because the lookup would count as a use for eviction.
    private static bool NeedsCounting(CommandSpec spec)
    {
        if (!spec.Has(CommandFlags.ReadOnly) || spec.Has(CommandFlags.CountsKeys))
            return false;
        return spec.Keys.First == 1 || spec.MovableKeys is not null || spec.Has(CommandTraits.CountsLookup);
    }

    private static bool MayWriteSeveralEntries(CommandSpec spec) =>
        spec.Has(CommandFlags.Ordered) || spec.Has(CommandTraits.Atomic) || spec.Keys.Last != spec.Keys.First;

    private static bool HasKeysUnknownToParser(CommandSpec spec) =>
        spec.MovableKeys is not null || spec is { Writes: true, HasKeys: true, IsSubcommand: true };
}

/// <summary>
/// Counts the keys that a command reads as hits and misses. Redis does so in its lookup, which here is one for reads
/// and writes: so this looks before the command, and commands that are hot count what they find by themselves.
/// </summary>
internal static class KeyCounting
{
    /// <summary>Has the keys counted before the command executes.</summary>
    public static CommandMethod Before(CommandMethod method) => (ref CommandContext context) =>
    {
        Count(ref context);
        method(ref context);
    };

    /// <summary>Looks for the keys of the command, and counts them.</summary>
    public static void Count(ref CommandContext context)
    {
        foreach (var i in context.Spec.KeysIn(context.Arguments))
        {
            if (context.Keyspace.TypeOf(context[i]) != KeyType.None)
                context.Lookups.Hits++;
            else
                context.Lookups.Misses++;
        }
    }
}

/// <summary>Keeps lookups from counting as uses, so that inspecting keys does not affect eviction.</summary>
internal static class NoTouch
{
    public static CommandMethod Around(CommandMethod method) => (ref CommandContext context) =>
    {
        var data = context.Host.Replica.Data;
        (var ignored, data.IgnoresUses) = (data.IgnoresUses, true);
        try
        {
            method(ref context);
        }
        finally
        {
            data.IgnoresUses = ignored;
        }
    };
}

/// <summary>Applies the limit on keys to those that the parser cannot find: movable keys and a subcommand's.</summary>
internal static class KeyLengthCheck
{
    public static CommandMethod Before(CommandMethod method) => (ref CommandContext context) =>
    {
        foreach (var i in context.Spec.KeysIn(context.Arguments))
        {
            if (RequestError.OfKey(context.Spec, context[i].Length, context.Limits) is not { } error)
                continue;
            context.ExceedLimit(error.Message);
            return;
        }
        method(ref context);
    };
}

/// <summary>
/// Makes the writes of a command one log item, which peers apply together. Otherwise a crash could keep half of a move
/// between keys. Commands on one string need none of this.
/// </summary>
internal static class AtomicWrites
{
    public static CommandMethod Around(CommandMethod method) => (ref CommandContext context) =>
    {
        var data = context.Host.Replica.Data;
        var hasBegun = data.Scope.TryBeginCommand();
        try
        {
            method(ref context);
        }
        finally
        {
            if (hasBegun)
                data.Scope.EndTransaction();
        }
    };
}

/// <summary>Logs who ran a call that is <see cref="CommandTraits.Audited"/>.</summary>
internal static class Audit
{
    public static CommandMethod After(CommandMethod method) => (ref CommandContext context) =>
    {
        method(ref context);
        // The method of a command that has begun a removal does not run again.
        var isLastRun = !context.IsSuspended || context.Client.Continuation is Removal;
        if (isLastRun && context.Spec.Has(CommandTraits.Audited, context.Arguments))
            context.Host.Audit(in context);
    };
}
