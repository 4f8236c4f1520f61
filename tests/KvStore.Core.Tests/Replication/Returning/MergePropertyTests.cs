using System.Text;
using KvStore.Core.Replication;
using KvStore.Core.Tests.Replication.Forgetting;

namespace KvStore.Core.Tests.Replication.Returning;

/// <summary>Compares the return of a forgotten replica with the end of a partition that forgets none.</summary>
[Trait("Category", "Gate")]
public sealed class MergePropertyTests
{
    private const int Keys = 1_500;
    private const long FarMs = 5_000_000;

    [Theory]
    [InlineData(1)]
    public void A_return_gives_the_values_and_deadlines_of_the_ordinary_merge(int seed)
    {
        var steps = new StringBuilder[Keys];
        var (ordinary, returned) = (Run(seed, cutMs: 1_000, steps), Run(seed, AbsenceStage.BudgetMs + 8_000, steps));

        Enumerable.Range(0, Keys).Where(key => ordinary[key] != returned[key])
            .Select(key => $"{steps[key]} => {returned[key]}, not {ordinary[key]}\n")
            .ShouldBeEmpty();
    }

    private static string[] Run(int seed, long cutMs, StringBuilder[] steps)
    {
        using var stage = new AbsenceStage(durable: false);
        var random = new Random(seed);
        for (var key = 0; key < Keys; key++)
            steps[key] = new();
        for (var round = 0; round < 9; round++)
        {
            if (round == 3)
            {
                stage.Cluster.Turn(stage.Nodes[2], AddLastingFields);
                stage.Cluster.Run(3_000);
                stage.Cut(2);
            }
            var node = round < 3 || round % 2 == 1 ? 2 : 0;
            stage.Cluster.NowMs++;
            stage.Cluster.Turn(stage.Nodes[node], r =>
            {
                for (var key = 0; key < Keys; key++)
                    steps[key].Append($"{round}:{Write(r, key, random, round, mayDelete: node == 2)} ");
            });
        }
        stage.Cluster.Run(cutMs);
        stage.Heal();
        stage.Cluster.CheckIdentical();
        stage.Nodes[2].Status.Counters.Rebuilds.ShouldBe(cutMs > AbsenceStage.BudgetMs ? 1 : 0);
        return [.. Enumerable.Range(0, Keys).Select(key => Describe(stage.Nodes[1], $"k{key}"))];
    }

    // They show that the majority has not deleted and created its hashes again.
    private static void AddLastingFields(Replica replica)
    {
        foreach (var key in Enumerable.Range(0, Keys).Where(static key => key % 3 != 0))
            replica.Writes.Set(AbsenceStage.Field($"k{key}", "lasting"), "v"u8);
    }

    // The majority deletes nothing, because that is where the two are meant to differ.
    private static string Write(Replica replica, int number, Random random, int round, bool mayDelete)
    {
        var (data, key, field) = (replica.Data, Encoding.ASCII.GetBytes($"k{number}"), $"f{random.Next(2)}");
        var (isHash, value) = (number % 3 != 0, Encoding.ASCII.GetBytes($"v{round}"));
        var name = isHash ? AbsenceStage.Field($"k{number}", field) : key;
        var deadlineMs = random.Next(3) == 0 ? 0 : FarMs + round;
        switch (random.Next(10))
        {
            case < 3:
                data.Writes.Set(name, value, isHash ? data.Live.ExpiryOfCollection(key) : deadlineMs);
                return $"set({field},{deadlineMs})";
            case 3:
                return data.Writes.SetExpiry(key, deadlineMs) ? $"expire({deadlineMs})" : "";
            case 4 when isHash && data.Live.TryGet(name, out _) && (mayDelete || deadlineMs != 0):
                data.Writes.SetFieldDeadline(name, deadlineMs);
                return $"hexpire({field},{deadlineMs})";
            case 5 when mayDelete:
                return data.Writes.Delete(key) ? "del" : "";
            case 6 when mayDelete && isHash && data.CountMembers(key).Live > 1:
                return data.Writes.Delete(name) ? $"hdel({field})" : "";
            default:
                return "";
        }
    }

    private static string Describe(Replica replica, string key)
    {
        byte[][] names = [Encoding.ASCII.GetBytes(key), AbsenceStage.Field(key, "f0"), AbsenceStage.Field(key, "f1")];
        return string.Join('|', names.Select(name => replica.Data.Live.TryGet(name, out var entry)
            ? $"{Encoding.ASCII.GetString(entry.Value)} {entry.ExpiresAtMs} {replica.Data.Live.FieldDeadlineOf(name)}"
            : ""));
    }
}
