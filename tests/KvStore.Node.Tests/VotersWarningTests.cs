namespace KvStore.Node.Tests;

public sealed class VotersWarningTests
{
    private const string Safe = "kv.consistency.level = linearizable\n";
    private const string Discovery = "kv.discovery.name = kv\nkv.discovery.founders = ";

    [Theory]
    [InlineData(Safe, "n1 n2 n3", false)]
    [InlineData(Safe + "kv.consistency.voters = 1", "n1 n2 n3", true)]
    [InlineData(Safe, "n2", true)]
    [InlineData("kv.consistency.conditional = quorum", "n2", true)]
    [InlineData(Safe + Discovery + "3", "", true)]
    [InlineData(Safe + Discovery + "0", "", true)]
    [InlineData(Safe + Discovery + "1", "", false)]
    [InlineData(Safe, "", false)]
    [InlineData(Safe, "n1", false)]
    [InlineData(Safe + "kv.consistency.voters = 3", "n1 n2 n3", false)]
    [InlineData(Safe + "kv.replication-factor = 1", "n1 n2 n3", false)]
    [InlineData("kv.consistency.level = leader", "n1 n2 n3", false)]
    public void A_node_warns_of_one_voter_if_it_needs_a_majority_of_several(string text, string seeds, bool warns)
    {
        (VotersWarning.Find(Read(text, seeds), Addresses(seeds), AddressOf("n1")) is not null).ShouldBe(warns);
    }

    [Theory]
    [InlineData(Safe, "n1 n2 n3", 3)]
    [InlineData(Safe, "n1 n1", 1)]
    [InlineData(Safe, "", 1)]
    [InlineData(Safe + "kv.replication-factor = 3", "n1 n2 n3 n4", 3)]
    [InlineData(Safe + "kv.consistency.voters = 1", "n1 n2 n3", null)]
    [InlineData("", "n1 n2 n3", 3)]
    [InlineData("kv.consistency.level = one", "n1 n2 n3", 3)]
    [InlineData("kv.consistency.level = leader", "n1 n2 n3", 3)]
    public void Seeds_count_as_voters_at_every_level_without_a_number(string text, string seeds, int? voters) =>
        Read(text, seeds).Replica.SeededVoters.ShouldBe(voters);

    private static NodeSettings Read(string text, string seeds) => NodeSettings.From(
        ConfigurationFactory
            .ParseString(
                $"{text}\nakka.cluster.seed-nodes = [{string.Join(',', Addresses(seeds).Select(a => $"\"{a}\""))}]")
            .WithFallback(ConfigurationFactory.ParseString(NodeSettings.Reference)));

    private static IEnumerable<Address> Addresses(string seeds) =>
        seeds.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(AddressOf);

    private static Address AddressOf(string host) => Address.Parse($"akka.tcp://kv@{host}:1");
}
