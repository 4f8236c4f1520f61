using KvStore.Commands.Execution;

namespace KvStore.Commands.Users;

/// <summary>The flags of a command as COMMAND INFO gives them, in Redis's words and order.</summary>
internal static class FlagNames
{
    private static readonly (string Name, Func<CommandSpec, bool> Has)[] All =
    [
        ("write", static c => c.Has(CommandFlags.Write)),
        ("readonly", static c => c.Has(CommandFlags.ReadOnly)),
        ("denyoom", static c => c.Has(CommandFlags.DenyOom)),
        ("admin", static c => c.Has(CommandFlags.Admin)),
        ("pubsub", static c => c.Has(CommandFlags.PubSub)),
        ("noscript", static c => c.Has(CommandFlags.NoScript)),
        ("blocking", IsBlocking),
        ("loading", static c => c.Has(CommandFlags.Loading)),
        ("stale", static c => c.Has(CommandFlags.Stale)),
        ("skip_monitor", static c => c.IsScript),
        ("skip_slowlog", static c => c.Role == TransactionRole.Executes),
        ("asking", static c => c.Has(CommandTraits.Asking)),
        ("fast", static c => c.Has(CommandFlags.Fast)),
        ("no_auth", static c => c.Has(CommandFlags.NoAuth)),
        ("no_mandatory_keys", static c => c.IsScript),
        ("no_async_loading", static c => c.Has(CommandFlags.NoAsyncLoading)),
        ("no_multi", static c => c.Has(CommandFlags.NoMulti)),
        ("movablekeys", static c => c.IsScript || c.Has(CommandTraits.ReadsByPattern) || c.MovableKeys is not null),
        ("allow_busy", static c => c.Has(CommandFlags.AllowBusy)),
    ];

    /// <summary>The names that hold for a command.</summary>
    public static IEnumerable<string> Of(CommandSpec spec) => All.Where(f => f.Has(spec)).Select(static f => f.Name);

    /// <summary>True for a command that waits for keys, or for replicas.</summary>
    public static bool IsBlocking(CommandSpec spec) => spec.Has(CommandFlags.Blocking) || spec.Reach == Reach.Wait;
}
