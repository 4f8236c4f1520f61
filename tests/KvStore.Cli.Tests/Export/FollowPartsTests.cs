using KvStore.Cli.Export.Follow;
using KvStore.Core;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Replication.MutationStreams;
using KvStore.Core.Replication.Watching;
using KvStore.Migration.Import.Follow;

namespace KvStore.Cli.Tests.Export;

/// <summary>The parts of <c>kv export --follow</c> that need no servers. ExportFollowTests has the whole.</summary>
public sealed class FollowPartsTests
{
    [Theory]
    [InlineData("--follow", "--follow takes a URL")]
    [InlineData("--follow dump.rdb", "URL is not redis://")]
    [InlineData("--follow redis://127.0.0.1:1/3", "remove /3")]
    [InlineData("--follow redis://127.0.0.1:1 --match a*", "--follow does not take --match")]
    [InlineData("--finish --force --replace redis://127.0.0.1:1", "--finish --force does not take --replace")]
    [InlineData("--force keys.jsonl", "--force is an option of --finish")]
    [InlineData("--replace keys.jsonl", "--replace is an option of --finish")]
    public async Task A_wrong_command_line_is_refused_before_anything_is_connected(string words, string error)
    {
        var kv = new KvRun();

        (await kv.RunAsync(["export", .. words.Split(' ')])).ShouldBe(3);

        kv.Error.ShouldContain(error);
    }

    [Fact]
    public void Deadlines_are_held_and_their_key_is_listed_by_the_earliest_before_it_is_written()
    {
        var batch = new TargetBatch();

        batch.Restore(new(700, "a b"), "payload", expiresAtMs: 9, [("f"u8.ToArray(), 5)]);

        batch.ToCommands().Select(static words => string.Join('|', words)).ShouldBe(
        [
            "ZADD|kv-export:due|5|700 a b",
            "SELECT|700",
            $"RESTORE|a b|{HeldDeadlines.ShiftMs + 9}|payload|REPLACE|ABSTTL",
            $"HPEXPIREAT|a b|{HeldDeadlines.ShiftMs + 5}|FIELDS|1|f",
            "SELECT|0",
            "ZREM|kv-export:large|700 a b",
        ]);
    }

    [Theory]
    [InlineData("g1:1 g2:2", true)]
    [InlineData("g1:1 g3:9", true)]
    [InlineData("g1:1 g2:9", false)]
    [InlineData("g3:1", false)]
    public void An_export_goes_on_only_while_no_group_has_lost_its_data(string earlier, bool continues)
    {
        static WatchCursor Of(ulong generation) => new(VersionVector.Empty, new(generation, 0, []), FlushClock: 0);

        new SourcePosition($"g1.{Of(1)}.g2.{Of(2)}").Continues(earlier.Split(' ')).ShouldBe(continues);
    }

    [Fact]
    public void A_position_has_reached_the_end_only_after_its_list_in_the_same_log_of_every_group()
    {
        var at = new WatchCursor(VersionVector.Empty, new SessionToken(1, 0, []), FlushClock: 0)
        {
            Node = new IncarnationId(1),
            Next = new(2, 100),
        };
        bool Reaches(string cursor) => new SourcePosition(cursor).HasReached(new($"g1.{at}.g2.{at}"));

        Reaches($"g1.{at}.g2.{at with { Next = new(3, 0) }}").ShouldBeTrue();
        Reaches($"g1.{at}.g2.{at with { Next = new(2, 99) }}").ShouldBeFalse();
        Reaches($"g1.{at}.g2.{at with { Listing = 0 }}").ShouldBeFalse();
        Reaches($"g1.{at}.g2.{at with { Node = new IncarnationId(2) }}").ShouldBeFalse();
        Reaches($"g1.{at}").ShouldBeFalse();
    }
}
