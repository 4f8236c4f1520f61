using KvStore.Cli.Arguments;
using KvStore.Migration.Connections;
using KvStore.Migration.Errors;
using KvStore.Migration.Import.Follow;

namespace KvStore.Cli.Tests.Import.Redis;

public sealed class FollowSafetyTests
{
    [Fact]
    public async Task A_new_follower_disconnects_another_and_a_returning_one_stops()
    {
        List<string> killed = [];
        using var server = new StoreServer();
        server.Intercept = words =>
        {
            if (words is ["CLIENT", "KILL", "NAME", var name])
                killed.Add(name);
            return words is ["CLIENT", "LIST"] ? "+id=1 name=app db=0 id=2 name=kv-follow-other db=0\r\n" : "+OK\r\n";
        };
        var line = CommandLine.Parse(["import", "-", "--at", $"127.0.0.1:{server.Port}"]);
        using var connection = await NodeConnection.OpenAsync(line);
        var (target, fence) = (new FollowTarget(connection, new(1, 1, 1), line.Timeout), new FollowerFence());

        await fence.EnterAsync(target);
        await Should.ThrowAsync<FailedException>(() => fence.EnterAsync(target));

        killed.ShouldBe(["kv-follow-other"]);
    }

    [Theory]
    [InlineData(false, 114, 7, 1, false)]
    [InlineData(false, 114, 8, 1, true)]
    [InlineData(false, 114, 1, 2, true)]
    [InlineData(false, 114, 0, 2, null)]
    [InlineData(true, 100, 3, 2, false)]
    [InlineData(true, 114, 3, 2, null)]
    [InlineData(true, 114, 8, 2, true)]
    public void A_save_of_the_source_is_taken_neither_for_a_write_nor_for_silence(
        bool wasSaving, int offset, int changes, int savedAt, bool? expected) =>
        Info(isSaving: false, offset, changes, savedAt).TookWritesSince(Info(wasSaving, 100, 7, 1)).ShouldBe(expected);

    private static SourceInfo Info(bool isSaving, int offset, int changes, int savedAt)
    {
        (string Name, int Value)[] fields =
        [
            ("rdb_bgsave_in_progress", isSaving ? 1 : 0), ("master_repl_offset", offset),
            ("rdb_changes_since_last_save", changes), ("rdb_last_save_time", savedAt),
        ];
        return new(fields.ToLookup(static f => f.Name, static f => $"{f.Value}", StringComparer.Ordinal));
    }
}
