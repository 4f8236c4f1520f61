namespace KvStore.Node.Tests;

public sealed class VotersWarningTests
{
    private const string Safe = "kv.consistency.level = linearizable\n";
    private const string Discovery = "kv.discovery.name = kv\nkv.discovery.founders = ";

    [Theory]
    [InlineData(Safe, "n1 n2 n3", true)]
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
        var settings = NodeSettings.From(
            ConfigurationFactory.ParseString(text)
                .WithFallback(ConfigurationFactory.ParseString(NodeSettings.Reference)));
        var addresses = seeds.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(AddressOf);

        (VotersWarning.Find(settings, addresses, AddressOf("n1")) is not null).ShouldBe(warns);
    }

    private static Address AddressOf(string host) => Address.Parse($"akka.tcp://kv@{host}:1");
}
