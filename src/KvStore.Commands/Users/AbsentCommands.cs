using System.Collections.Frozen;

namespace KvStore.Commands.Users;

/// <summary>
/// Commands and categories of Redis 7.0 to 8.8 and Valkey 9.1 that this store lacks. Their ACL files name them, so a
/// rule may too; it is kept and has no effect. Other unknown names are refused, because a misspelt <c>-flushall</c>
/// must not pass.
/// </summary>
internal static class AbsentCommands
{
    private const string Names = """
        @array @bloom @cms @cuckoo @json @search @tdigest @timeseries @topk
        arcount ardel ardelrange arget argetrange argrep arinfo arinsert arlastitems arlen armget armset arnext arop
        arring arscan arseek arset client|import-source clusterscan cluster|cancelslotmigrations cluster|flushslot
        cluster|getslotmigrations cluster|migrateslots cluster|migration cluster|slot-stats cluster|syncslots failover
        hotkeys hotkeys|get hotkeys|help hotkeys|reset hotkeys|start hotkeys|stop migrate module|load module|loadex
        module|unload psync replconf sync trimslots vadd vcard vdim vemb vgetattr vinfo vismember vlinks
        vrandmember vrange vrem vsetattr vsim xcfgset xidmprecord
        """;

    // The commands of the modules that come with Redis 8.
    private static readonly string[] ModulePrefixes =
        ["bf.", "cf.", "cms.", "ft.", "tdigest.", "topk.", "ts."];

    private static readonly FrozenSet<string> All =
        Names.Split([' ', '\r', '\n'], StringSplitOptions.RemoveEmptyEntries).ToFrozenSet(StringComparer.Ordinal);

    /// <summary>True for such a command, <c>container|subcommand</c> or <c>@category</c>, in lower case.</summary>
    public static bool Contains(string name) =>
        All.Contains(name) || ModulePrefixes.Any(prefix => name.StartsWith(prefix, StringComparison.Ordinal));
}
