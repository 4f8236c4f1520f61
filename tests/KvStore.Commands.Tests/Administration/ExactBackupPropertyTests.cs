using KvStore.Commands.Tests.Consensus;
using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Messages;

namespace KvStore.Commands.Tests.Administration;

/// <summary>
/// Backs up each node of three under bank transfers and writes of all types. Mutations are lost, and the backlog is so
/// short that sync sessions must fill some gaps.
/// </summary>
public sealed class ExactBackupPropertyTests() : RoundSpec(new ReplicaSettings { BacklogBytes = 8_000 })
{
    private const int Accounts = 12;

    // @ is a key, # a small number, and % a time to live.
    private static readonly string[] Writes =
    [
        "SET @ #", "SET @ # PX %", "SETRANGE @ #000 x", "APPEND @ y", "DEL @", "PEXPIRE @ %", "PERSIST @",
        "HSET @ f# #", "HDEL @ f#", "HPEXPIRE @ % FIELDS 1 f#", "HPERSIST @ FIELDS 1 f#", "SADD @ #", "SPOP @",
        "ZADD @ # m#", "ZPOPMIN @", "RPUSH @ # #", "LPOP @", "XADD @ MAXLEN 5 * f #", "JSON.SET @ $ [#]",
        "RENAME @ k#", $"SADD @ {string.Join(' ', Enumerable.Range(0, 200))}",
        $"RPUSH @ {string.Join(' ', Enumerable.Range(0, 200))}", "LTRIM @ 150 -1",
    ];

    public static TheoryData<int> Seeds => [.. Enumerable.Range(2, 40)];

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void Every_backup_has_the_banks_total_and_all_that_its_node_showed(int seed) => Run(seed, backups: 4);

    [Theory]
    [Trait("Category", "Slow")]
    [MemberData(nameof(Seeds))]
    public void So_it_is_with_many_seeds(int seed) => Run(seed, backups: 15);

    private static string NextWrite(Random random) => Writes[random.Next(Writes.Length)]
        .Replace("@", $"{(random.Next(2) == 0 ? "k" : "{t}")}{random.Next(8)}", StringComparison.Ordinal)
        .Replace("#", $"{random.Next(1, 8)}", StringComparison.Ordinal)
        .Replace("%", $"{random.Next(1, 3_000)}", StringComparison.Ordinal);

    private void Run(int seed, int backups)
    {
        var random = new Random(seed);
        var bank = Connect("n1", seed % 2 == 0 ? "leader" : "linearizable");
        var other = Connect("n2", "one");
        var open = $"MSET {string.Join(' ', Enumerable.Range(0, Accounts).Select(static n => $"account{n} 100"))}";
        bank.Lines(open);
        Nodes.Run(200);
        var lossy = Nodes["n3"].Replica.Incarnation;
        Nodes.Net.Loses = (_, to, message) => to == lossy && message is Mutations && random.Next(8) == 0;
        for (var backup = 0; backup < backups; backup++)
        {
            var replica = Nodes[$"n{3 - (backup % 3)}"].Replica;
            var copy = new TestCopy(replica);
            for (var pages = 0; !copy.HasCut; pages++)
            {
                pages.ShouldBeLessThan(5_000, "there is never a cut");
                Nodes.Run(random.Next(30) == 0 ? 5_000 : 100);
                var (from, to, amount) = (random.Next(Accounts), random.Next(Accounts), random.Next(50));
                bank.Lines("MULTI", $"DECRBY account{from} {amount}", $"INCRBY account{to} {amount}", "EXEC");
                bank.Lines(random.Next(100) == 0 ? ["MULTI", "FLUSHALL", open, "EXEC"] : [NextWrite(random)]);
                other.Lines(NextWrite(random), NextWrite(random));
                Nodes.Net.Turn(replica, _ => copy.Read(random.Next(20, 100)).ShouldBeNull());
            }
            var entries = copy.ShouldBeCurrent();
            Enumerable.Range(0, Accounts).Sum(n => int.Parse(entries[$"account{n}"].Value)).ShouldBe(100 * Accounts);
        }
    }
}
