using KvStore.Commands.Execution;

namespace KvStore.Commands.Tests.Races;

/// <summary>Makes a new data command join the races.</summary>
public sealed class SampleCoverageTests
{
    private static readonly (string Reason, string Names)[] Exempt =
    [
        ("It may block.", "blmove blmpop blpop brpop brpoplpush bzmpop bzpopmax bzpopmin kvwatch"),
        ("It uses no key.", "kvresume"),
        ("Its reply is random.", "randomkey"),
        ("Its reply has a time or a version.", "getv object|freq object|idletime xinfo|consumers kvdata|version"),
        ("Its reply depends on how the data is stored.",
            "dump scan object|encoding object|refcount memory|usage json.debug|memory pfdebug"),
        ("Redis's counts of a stream's nodes, reads and lag differ from the store's.", "xinfo|groups xinfo|stream"),
        ("It depends on the layout of a filter.", "bf.scandump bf.loadchunk bf.debug"),
        ("It is refused at the default levels.", "lock unlock"),
        ("It moves data for a tool.",
            "restore-asking kvdata|export kvdata|import kvdata|mark kvdata|stage kvdata|publish"),
        ("It uses no key.", "spublish ssubscribe sunsubscribe lolwut"),
        ("It changes libraries, not keys.", "function|delete function|flush function|load function|restore"),
        ("It uses an index, which the judges lack.",
            "ft.create ft.alter ft.dropindex ft.drop ft.aliasadd ft.aliasupdate ft.aliasdel ft._list ft.info"),
        ("It queries an index.", "ft.tagvals ft.search ft.aggregate ft.cursor|read ft.cursor|del"),
    ];

    [Fact]
    public void Every_data_command_has_a_sample_or_a_reason_to_have_none()
    {
        var sampled = Samples.ByType.Values.SelectMany(static samples => samples.AllMoves)
            .SelectMany(static move => move.Specs);

        var missing = StoreCommands.Table.WithSubcommands.Where(UsesData).Except(sampled)
            .Select(static spec => spec.Name).ToList();

        var exempt = Exempt.SelectMany(static exempt => exempt.Names.Split(' ')).ToList();
        missing.Except(exempt, StringComparer.Ordinal).ShouldBeEmpty($"Add these to {nameof(Samples)}.");
        exempt.Except(missing, StringComparer.Ordinal).ShouldBeEmpty("These need no exemption.");
    }

    private static bool UsesData(CommandSpec spec) => spec.Subcommands.Count == 0
        && (spec.HasKeys || spec.MayWrite || spec.IsScript || spec.Has(CommandFlags.ReadOnly));
}
