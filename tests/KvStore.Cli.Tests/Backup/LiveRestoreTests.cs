using System.Text;
using KvStore.Backup;
using KvStore.Backup.Publishing;
using KvStore.Backup.Undo;
using KvStore.Cli.Arguments;
using KvStore.Cli.Backup;
using KvStore.Cli.Printing;
using KvStore.Client;
using KvStore.Commands.Values;
using KvStore.Core.Replication.Messages;
using KvStore.Migration.Connections;

namespace KvStore.Cli.Tests.Backup;

/// <summary>Restores while a client writes the same keys, and is interrupted between any two pipelines.</summary>
public sealed class LiveRestoreTests : IAsyncLifetime
{
    private const int Members = 600;
    private const int PieceBytes = 2_000;

    private static readonly string[] Fills =
    [
        "SET K N", "RPUSH K N", "HSET K N v", "SADD K N", "ZADD K N N", "XADD K N-1 f v", "BF.ADD K N",
        "SETRANGE K N000 x",
    ];

    // Each type with one member, and with many.
    private static readonly string[] Keys = [.. Enumerable.Range(0, 2 * Fills.Length).Select(static i => $"k{i}")];

    private readonly FakeNode _node = new("node-1", new(7));
    private readonly MomentCopy _moment = new(new([]), static _ => { });
    private readonly List<string> _warnings = [];
    private NodeConnection _connection = null!;
    private DialedCluster _cluster = null!;
    private string[] _saved = [];
    private long _stageBytes = int.MaxValue;
    private Func<Task> _beforePipeline = static () => Task.CompletedTask;

    public async Task InitializeAsync()
    {
        var line = CommandLine.Parse(["--timeout", "300", _node.Gateway]);
        _connection = await NodeConnection.OpenAsync(line);
        _cluster = new(line, new Terminal(Stream.Null, Stream.Null, Stream.Null), _connection);
        await AskAsync(
            from i in Enumerable.Range(0, Keys.Length)
            from number in Enumerable.Range(1, i < Fills.Length ? 1 : Members)
            select Fills[i % Fills.Length].Replace(" K", $" {Keys[i]}", StringComparison.Ordinal)
                .Replace(" N", $" {number}", StringComparison.Ordinal));
        await AskAsync("EXPIRE k9 1000", "HEXPIRE k10 500 FIELDS 1 7");
        _saved = await ReadAsync();
        using var run = new BackupRun(_cluster, FakeNode.StartMs);
        await _moment.ReadAsync(path => BackupFile.WriteAsync(path, run, default), output: null, default);
    }

    public Task DisposeAsync()
    {
        _moment.Dispose();
        _cluster.Dispose();
        _connection.Dispose();
        _node.Dispose();
        return Task.CompletedTask;
    }

    [Theory]
    [InlineData("undo --missing")]
    [InlineData("undo --merge")]
    [InlineData("undo --replace")]
    [InlineData("backup --missing")]
    [InlineData("backup --merge")]
    public async Task No_write_during_the_restore_is_overwritten_and_the_skipped_keys_are_counted(string form)
    {
        var (random, written) = (new Random(form.Length), new HashSet<string>());
        await AskAsync("FLUSHALL");
        _beforePipeline = async () =>
        {
            var key = Keys[random.Next(Keys.Length)];
            if (written.Count < Keys.Length / 2 && written.Add(key))
                await AskAsync($"SET {key} mine");
        };

        var (restored, skipped) = await RestoreAsync(form);

        var mine = (await AskAsync("SET probe mine", "DUMP probe"))[1] + "|-1|";
        (await ReadAsync()).ShouldBe(Keys.Select((key, i) => written.Contains(key) ? mine : _saved[i]));
        skipped.ShouldBeInRange(1, written.Count);
        (restored + skipped).ShouldBe(Keys.Length);
    }

    [Theory]
    [InlineData("undo --missing", int.MaxValue)]
    [InlineData("undo --replace", int.MaxValue)]
    [InlineData("backup --missing", int.MaxValue)]
    [InlineData("undo --missing", 12_000)]
    [InlineData("backup --missing", 12_000)]
    public async Task After_each_interruption_a_key_is_whole_absent_or_marked_and_a_repeat_finishes(
        string form, int stageBytes)
    {
        await AskAsync("FLUSHALL");
        var (absent, marked) = ((await ReadAsync())[0], 0);
        _stageBytes = stageBytes;

        for (var allowed = 1; !await TryRestoreAsync(form, allowed); allowed += 1 + (allowed / 4))
        {
            allowed.ShouldBeLessThan(1_000);
            var deadlines = await AskAsync(Keys.Select(static key => $"PEXPIRETIME {key}"));
            foreach (var (i, now) in (await ReadAsync()).Index())
            {
                if (StagedCommands.IsUnfinished(long.Parse(deadlines[i], provider: null)))
                    marked++;
                else
                    now.ShouldBeOneOf(absent, _saved[i]);
            }
        }

        (await ReadAsync()).ShouldBe(_saved);
        (marked > 0, _warnings.Count > 0).ShouldBe((stageBytes < int.MaxValue, stageBytes < int.MaxValue));
    }

    [Theory]
    [InlineData("undo --missing")]
    [InlineData("undo --merge")]
    [InlineData("undo --replace")]
    [InlineData("backup --missing")]
    [InlineData("backup --merge")]
    [InlineData("backup --newer")]
    public async Task A_key_that_is_deleted_during_the_restore_stays_deleted_after_its_tombstone_is_gone(string form)
    {
        _node.Replica.MemberUp(_node.Replica.Member);
        await AskAsync("DEL k0");
        _beforePipeline = async () =>
        {
            await AskAsync("SET k0 mine", "DEL k0");
            for (var ticks = 0; _node.Replica.Data.Tombstones > 0; ticks++)
            {
                ticks.ShouldBeLessThan(1_000);
                _node.Replica.Advance(_node.Replica.Data.NowMs + 100);
                _node.Replica.Tick();
            }
            _beforePipeline = static () => Task.CompletedTask;
        };

        await RestoreAsync(form);

        (await AskAsync("EXISTS k0")).ShouldBe(["0"]);
    }

    [Fact]
    public async Task A_merge_in_parts_does_not_take_its_own_writes_for_a_clients()
    {
        await AskAsync("FLUSHALL");
        _stageBytes = 12_000;

        (await RestoreAsync("backup --merge")).ShouldBe((Keys.Length, 0));

        (await ReadAsync()).ShouldBe(_saved);
    }

    [Theory]
    [InlineData("undo --merge")]
    [InlineData("backup --merge")]
    public async Task Only_on_request_is_a_write_during_the_restore_overwritten(string form)
    {
        await AskAsync("SET k0 changed");
        _beforePipeline = () => AskAsync("SET k0 mine");

        await RestoreAsync(form);
        (await AskAsync("GET k0")).ShouldBe(["mine"]);
        _beforePipeline = () =>
        {
            _beforePipeline = static () => Task.CompletedTask;
            return AskAsync("SET k0 mine");
        };
        await RestoreAsync(form, overwrites: true);

        (await AskAsync("GET k0")).ShouldBe(["1"]);
    }

    [Theory]
    [InlineData("backup --missing", "DEL k9")]
    [InlineData("backup --missing", "PERSIST k9")]
    [InlineData("backup --merge", "RPUSH k9 mine")]
    public async Task A_key_that_changes_between_its_parts_fails_the_restore(string form, string command)
    {
        await AskAsync("FLUSHALL");
        _stageBytes = 12_000;
        _beforePipeline = async () =>
        {
            if (await AskAsync("EXISTS k9") is ["1"])
                await AskAsync(command);
        };

        (await Should.ThrowAsync<BackupException>(() => RestoreAsync(form))).Message.ShouldContain("between its parts");
    }

    [Fact]
    public async Task A_store_that_fills_up_halfway_has_only_whole_keys()
    {
        await AskAsync("FLUSHALL");
        var absent = (await ReadAsync())[0];
        _node.Replica.Administration.ChangeMemoryLimit(
            _node.Replica.Data.MemoryBytes + 20_000, EvictionPolicy.NoEviction);

        (await Should.ThrowAsync<BackupException>(() => RestoreAsync("backup --missing"))).Message.ShouldContain("OOM");

        (await ReadAsync()).Zip(_saved).ShouldAllBe(key => key.First == key.Second || key.First == absent);
    }

    private static string Text(Reply reply) =>
        reply.Items.Count > 0 ? string.Join(',', reply.Items.Select(Text))
        : reply.Kind == ReplyKind.Integer ? reply.ToString()
        : Encoding.Latin1.GetString(reply.Bytes.Span);

    private Task<string[]> AskAsync(params IEnumerable<string> commands) =>
        Task.WhenAll(commands.Select(async command => Text(await _connection.SendAsync(command.Split(' ')))));

    // The order of a large hash or set is not kept, so their dumps differ.
    private Task<string[]> ReadAsync() => Task.WhenAll(Keys.Select(async key =>
    {
        var read = (await AskAsync($"TYPE {key}"))[0] switch { "hash" => "HKEYS", "set" => "SMEMBERS", _ => "DUMP" };
        var replies = await AskAsync($"{read} {key}", $"PEXPIRETIME {key}", $"HPEXPIRETIME {key} FIELDS 1 7");
        var value = read == "DUMP" ? replies[0] : string.Join(',', replies[0].Split(',').Order(StringComparer.Ordinal));
        return $"{value}|{replies[1]}|{(read == "HKEYS" ? replies[2] : "")}";
    }));

    private async Task<bool> TryRestoreAsync(string form, int pipelines)
    {
        _beforePipeline = () => pipelines-- > 0 ? Task.CompletedTask : throw new IOException("Ctrl-C");
        try
        {
            await RestoreAsync(form);
            return true;
        }
        catch (IOException)
        {
            return false;
        }
    }

    private async Task<(long Restored, long Skipped)> RestoreAsync(string form, bool overwrites = false)
    {
        var publisher = await KeyPublisher.OpenAsync(SendAsync, TimeProvider.System, _warnings.Add);
        var mode = form.Split("--")[1];
        if (form.StartsWith("backup", StringComparison.Ordinal))
        {
            var restorer = new Restorer(_moment.Plan, FakeNode.StartMs, Enum.Parse<RestoreMode>(mode, ignoreCase: true))
            {
                Overwrites = overwrites,
            };
            await restorer.RunAsync(publisher, static () => ValueTask.CompletedTask);
            return (restorer.Restored, restorer.Kept.Count);
        }
        using var plan =
            await UndoPlan.MakeAsync(_moment, _cluster, Enum.Parse<UndoMode>(mode, ignoreCase: true), FakeNode.StartMs);
        await plan.WriteKeysAsync(publisher, overwrites, static _ => { });
        return (plan.Restored, plan.Skipped.Count);
    }

    private async Task<IReadOnlyList<Reply>> SendAsync(IReadOnlyList<byte[][]> commands)
    {
        var isMark = commands[0].Length == 2;
        if (!isMark)
            await _beforePipeline();
        var replies = await Task.WhenAll(commands.Select(command => _connection.SendAsync(command)));
        if (!isMark)
            return replies;
        // Lower limits, so that small keys take the ways of large ones.
        var (reader, group) = (new ReplyReader(), replies[0].Items[0].Items);
        reader.Append(Encoding.ASCII.GetBytes(
            $"*1\r\n*4\r\n+{group[0]}\r\n:{_stageBytes}\r\n:{PieceBytes}\r\n:{group[3]}\r\n"));
        reader.TryRead(out var lowered).ShouldBeTrue();
        return [lowered];
    }
}
