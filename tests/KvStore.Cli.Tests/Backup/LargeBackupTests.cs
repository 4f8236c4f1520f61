using System.Text;
using KvStore.Backup;
using KvStore.Backup.Publishing;
using KvStore.Backup.Redis;
using KvStore.Backup.Undo;
using KvStore.Cli.Arguments;
using KvStore.Cli.Backup;
using KvStore.Cli.Printing;
using KvStore.Client;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Context;
using KvStore.Migration;
using KvStore.Migration.Connections;
using KvStore.Migration.Export;

namespace KvStore.Cli.Tests.Backup;

/// <summary>Copies data that is all in one range, and is more than a process may hold.</summary>
public sealed class LargeBackupTests : IAsyncLifetime
{
    private const int Values = 400;
    private const int ValueBytes = 100_000;
    private const int MostHeldBytes = 24 << 20;

    private readonly FakeNode _node = new("node-1", new(7));
    private readonly string _folder = Directory.CreateTempSubdirectory("kv-large-").FullName;
    private NodeConnection _connection = null!;
    private DialedCluster _cluster = null!;

    public async Task InitializeAsync()
    {
        var line = CommandLine.Parse(["--timeout", "300", _node.Gateway]);
        _connection = await NodeConnection.OpenAsync(line);
        _cluster = new(line, new Terminal(Stream.Null, Stream.Null, Stream.Null), _connection);
    }

    public Task DisposeAsync()
    {
        _cluster.Dispose();
        _connection.Dispose();
        _node.Dispose();
        Directory.Delete(_folder, recursive: true);
        return Task.CompletedTask;
    }

    [Theory]
    [InlineData("SET {app}:#")]
    [InlineData("HSET hash #")]
    [InlineData("APPEND text")]
    [InlineData("RPUSH list")]
    [InlineData("SADD set")]
    [InlineData("ZADD scores #")]
    [InlineData("XADD stream * field")]
    public async Task A_snapshot_holds_a_bounded_part_of_the_data_and_leaves_no_file(string command)
    {
        await FillAsync(command);
        using var snapshot = new ExactSnapshot(_cluster, _folder);
        await snapshot.ReadAsync();
        using var file = new MemoryStream();

        var mostBytes = snapshot.Keys().Max(static key => key.Data.MemoryBytes);
        RedisFiles.Write(snapshot, file, isForValkey: false, CancellationToken.None);

        mostBytes.ShouldBeLessThan(MostHeldBytes);
        Directory.GetFiles(_folder).ShouldBeEmpty();
        Encoding.Latin1.GetString(file.ToArray()).Split('<').Skip(1).Select(static rest => rest.Split('>')[0])
            .Intersect(Enumerable.Range(0, Values).Select(static i => $"{i}")).Count().ShouldBe(Values);
    }

    [Theory]
    [InlineData("SET {app}:#", "GET {app}:#", false)]
    [InlineData("SET {app}:#", "GET {app}:#", true)]
    [InlineData("HSET hash #", "HGET hash #", false)]
    [InlineData("RPUSH list", "LINDEX list #", true)]
    [InlineData("APPEND text", "GETRANGE text #00000 #99999", true)]
    public async Task A_restore_or_an_undo_holds_a_bounded_part_of_the_data(string command, string read, bool isUndo)
    {
        await FillAsync(command);
        using var moment = new MomentCopy(new([]), static _ => { });
        using var run = new BackupRun(_cluster, FakeNode.StartMs);
        await moment.ReadAsync(path => BackupFile.WriteAsync(path, run, default), output: null, default);
        await _connection.SendAsync("FLUSHALL");
        var publisher = await KeyPublisher.OpenAsync(SendAsync, TimeProvider.System, static _ => { });
        publisher.MaxHeldBytes = MostHeldBytes;

        using var plan = isUndo ? await UndoPlan.MakeAsync(moment, _cluster, UndoMode.Merge, FakeNode.StartMs) : null;
        await (plan?.WriteKeysAsync(publisher, overwrites: false, static _ => { })
            ?? new Restorer(moment.Plan, FakeNode.StartMs, RestoreMode.Missing)
                .RunAsync(publisher, static () => ValueTask.CompletedTask));

        for (var i = 1; i < Values; i++)
            ((await _connection.SendAsync(Words(read, i))).ToString() == Value(i)).ShouldBeTrue($"value {i}");
    }

    [Fact]
    public async Task A_temporary_file_that_cannot_be_written_fails_the_snapshot_with_its_folder()
    {
        await FillAsync("SET {app}:#");
        var folder = Path.Combine(_folder, "spool");
        using var snapshot = new ExactSnapshot(_cluster, folder);
        await snapshot.ReadAsync();
        Directory.Delete(folder);
        await File.WriteAllTextAsync(folder, "");

        var error = Should.Throw<IOException>(() => snapshot.Keys().Count());

        error.Message.ShouldStartWith($"a temporary file in {folder} can't be written: ");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_key_that_is_written_member_by_member_has_the_bytes_of_its_dump(bool isForValkey)
    {
        string[] fills =
        [
            "SET k 12", "SET k text", "RPUSH k a 1 b", "SADD k a", "ZADD k 1.5 a -inf b 3 c", "HSET k a 1 b x",
            "HSET k a 1 b x c y;HEXPIRE k 100 FIELDS 1 b;HEXPIRE k 50 FIELDS 1 c;EXPIRE k 500", "SETRANGE k 900000 x",
        ];
        foreach (var fill in fills)
        {
            foreach (var command in fill.Split(';').Prepend("FLUSHALL"))
                await _connection.SendAsync(command.Split(' '));
            using var snapshot = new ExactSnapshot(_cluster, _folder);
            await snapshot.ReadAsync();
            using MemoryStream written = new(), dumped = new();
            var dialect = !snapshot.MayHaveFieldDeadlines ? RdbDialect.Redis70
                : isForValkey ? RdbDialect.Valkey9
                : RdbDialect.Redis74;
            var writer = new RdbWriter(dumped, dialect);
            var key = new ExportedKey(0, [(byte)'k'], "", (await _connection.SendAsync("PEXPIRETIME", "k")).Integer);
            writer.WriteKey(key, (await _connection.SendAsync("DUMP", "k")).Bytes.Span);
            writer.Complete();

            RedisFiles.Write(snapshot, written, isForValkey, CancellationToken.None);

            written.ToArray().SequenceEqual(dumped.ToArray()).ShouldBeTrue(fill);
        }
    }

    [Theory]
    [InlineData("", "RPUSH k #-padding", 300)]
    [InlineData("", "SETRANGE k #000 #", 300)]
    [InlineData("", "XADD k #-1 f #;XGROUP CREATE k g# 0;XREADGROUP GROUP g1 c# STREAMS k >", 30)]
    [InlineData("XGROUP CREATE k g 0 MKSTREAM", "XADD k #-1 f #;XREADGROUP GROUP g c STREAMS k >", 1_500)]
    [InlineData("TS.CREATE k ENCODING UNCOMPRESSED LABELS a b", "TS.ADD k #7 #.#", 5_000)]
    [InlineData("BF.RESERVE k 0.001 100000", "BF.ADD k #", 500)]
    [InlineData("CF.RESERVE k 200000", "CF.ADD k #", 500)]
    [InlineData("CMS.INITBYDIM k 20000 4", "CMS.INCRBY k # 1", 500)]
    [InlineData("TOPK.RESERVE k 50 2000 4 0.9", "TOPK.ADD k #", 500)]
    [InlineData("TDIGEST.CREATE k COMPRESSION 1000", "TDIGEST.ADD k #", 1_000)]
    public async Task A_key_that_is_replayed_and_written_in_parts_has_the_bytes_of_its_dump(
        string create, string add, int count)
    {
        var commands = Enumerable.Range(1, count).SelectMany(i => add.Split(';').Select(line => Words(line, i)))
            .Prepend(Words(create.Length > 0 ? create : "PING", 0)).Append(Words("EXPIRE k 500", 0));
        foreach (var reply in await Task.WhenAll(commands.Select(words => _connection.SendAsync(words))))
            reply.IsError.ShouldBeFalse(reply.ToString());
        using MemoryStream written = new(), dumped = new();
        var writer = new RdbWriter(dumped, RdbDialect.Redis70);
        var key = new ExportedKey(0, [(byte)'k'], "", (await _connection.SendAsync("PEXPIRETIME", "k")).Integer);
        writer.WriteKey(key, (await _connection.SendAsync("DUMP", "k")).Bytes.Span);
        writer.Complete();
        using var snapshot = new ExactSnapshot(_cluster, _folder) { MaxKeyWeight = 2_000 };
        await snapshot.ReadAsync();

        RedisFiles.Write(snapshot, written, isForValkey: false, CancellationToken.None);

        snapshot.Keys().Select(static key => key.Data.Live.Spilled is not null).ShouldBe([true]);
        written.ToArray().SequenceEqual(dumped.ToArray()).ShouldBeTrue();
    }

    [Fact]
    public async Task The_fields_of_a_hash_that_is_replayed_in_parts_keep_their_deadlines()
    {
        var fields = Enumerable.Range(100, 200).ToList();
        foreach (var field in fields)
            await _connection.SendAsync("HSET", "k", $"<{field}>", "v");
        foreach (var field in fields.Where(static field => field % 2 == 0))
            await _connection.SendAsync("HPEXPIRE", "k", $"{field}", "FIELDS", "1", $"<{field}>");
        using var snapshot = new ExactSnapshot(_cluster, _folder) { MaxKeyWeight = 2_000 };
        await snapshot.ReadAsync();
        using var file = new MemoryStream();

        RedisFiles.Write(snapshot, file, isForValkey: true, CancellationToken.None);

        var bytes = file.ToArray();
        foreach (var field in fields)
        {
            var head = Encoding.ASCII.GetBytes($"<{field}>\u0001v");
            BitConverter.ToInt64(bytes, bytes.AsSpan().IndexOf(head) + head.Length)
                .ShouldBe(field % 2 == 0 ? FakeNode.StartMs + field : -1);
        }
    }

    [Fact]
    public async Task A_value_for_which_the_node_has_no_room_fails_a_backup_with_its_cause_and_leaves_no_copy_open()
    {
        var replica = new Replica(new ReplicaSettings { MachineMemoryBytes = 48 << 20 }, new(8), 8, "small");
        replica.Advance(FakeNode.StartMs);
        using var node = new FakeNode("small", replica, cluster: null);
        var line = CommandLine.Parse(["--timeout", "300", node.Gateway]);
        using var connection = await NodeConnection.OpenAsync(line);
        using var cluster = new DialedCluster(line, new Terminal(Stream.Null, Stream.Null, Stream.Null), connection);
        (await connection.SendAsync("RPUSH", "k", new string('v', 2 << 20))).Integer.ShouldBe(1);

        // More often than a node has copies.
        for (var attempt = 0; attempt < 5; attempt++)
        {
            using var snapshot = new ExactSnapshot(cluster, _folder);
            var error = await Should.ThrowAsync<BackupException>(snapshot.ReadAsync);
            error.Message.ShouldContain("too little free memory to copy the longest value");
        }
        using var inexact = new BackupRun(cluster, FakeNode.StartMs);
        await inexact.ReadAsync(folder: null);
        await Should.ThrowAsync<BackupRefusedException>(() => inexact.WriteAsync(Stream.Null, CancellationToken.None));
    }

    private static string Value(int number) => $"<{number}>".PadRight(ValueBytes, 'x');

    private static string[] Words(string command, int number) =>
        command.Replace("#", $"{number}", StringComparison.Ordinal).Split(' ');

    private async Task FillAsync(string command)
    {
        for (var i = 0; i < Values; i++)
            (await _connection.SendAsync([.. Words(command, i), Value(i)])).IsError.ShouldBeFalse();
    }

    // With stages of 4 MB, so that a large key takes several.
    private async Task<IReadOnlyList<Reply>> SendAsync(IReadOnlyList<byte[][]> commands)
    {
        var replies = await Task.WhenAll(commands.Select(command => _connection.SendAsync(command)));
        if (commands[0].Length != 2)
            return replies;
        var (reader, group) = (new ReplyReader(), replies[0].Items[0].Items);
        reader.Append(
            Encoding.ASCII.GetBytes($"*1\r\n*4\r\n+{group[0]}\r\n:4000000\r\n:{group[2]}\r\n:{group[3]}\r\n"));
        reader.TryRead(out var lowered).ShouldBeTrue();
        return [lowered];
    }
}
