using System.Text.Json;
using System.Text.RegularExpressions;
using KvStore.Host.Configuration;
using KvStore.Hosting.Configuration;
using KvStore.Hosting.Web;
using KvStore.Node;

namespace KvStore.Host.Tests.Configuration;

/// <summary>What the image and the Kubernetes manifest tell a node is a configuration with which it starts.</summary>
public sealed partial class DeploymentTests
{
    private const string Secret = "a secret of more than thirty-two characters";

    [Fact]
    public void A_pod_has_all_that_a_node_in_the_image_asks_for() =>
        NodeSettings.From(PodConfiguration()).Gateway!.Host.ShouldBe("0.0.0.0");

    [Fact]
    public void A_pod_of_the_sharded_manifest_is_placed_in_a_group_that_gets_slots()
    {
        var settings = NodeSettings.From(PodConfiguration("kubernetes.sharded.yml"));
        NodeGroup.Choose(settings, folder: null).ShouldBe("spare");
        settings.Replica.Group.ReplicationFactor.ShouldBe(settings.Replica.LeastVoters);
        settings.Replica.Group.RebalancesAutomatically.ShouldBeTrue();
    }

    [Fact]
    public void The_memory_limits_of_a_pod_leave_half_a_gigabyte_of_its_container_to_the_runtime()
    {
        var config = PodConfiguration();
        string[] limits = ["kv.limits.memory", "kv.limits.input", "kv.limits.reply", "kv.scripts.memory"];
        File.ReadAllText(Path.Combine(Repository.Root, "ops", "kubernetes.yml")).ShouldContain("limits: {memory: 3Gi}");
        var tombstones = config.GetByteSize("kv.limits.memory")!.Value;
        (limits.Sum(limit => config.GetByteSize(limit)!.Value) + tombstones)
            .ShouldBeLessThanOrEqualTo((3072L - 512) << 20);
    }

    [Fact]
    public void The_nodes_of_Compose_answer_at_the_names_that_Prometheus_uses()
    {
        var environment = File.ReadLines(Path.Combine(Repository.Root, "docker-compose.yml"))
            .Select(static line => line.Trim().Split(": "))
            .Where(static pair => pair[0].StartsWith("KV__WEB__", StringComparison.Ordinal))
            .ToDictionary(static pair => pair[0], static pair => pair[1]);
        environment["KV__CLUSTER__SECRET"] = environment["KV__CLIENTS__PASSWORD"] = Secret;
        var web = WebSettings.From(InImage(environment))!;
        var targets = File.ReadLines(Path.Combine(Repository.Root, "ops", "prometheus.yml"))
            .Single(static line => line.Contains("- targets: ", StringComparison.Ordinal));
        JsonSerializer.Deserialize<string[]>(targets.Split(": ")[1])!
            .ShouldAllBe(target => web.Allows(new Uri("http://" + target).Host));
    }

    [Fact]
    public void A_container_without_secrets_is_told_what_it_lacks()
    {
        var refusal = Should.Throw<Exception>(() => NodeSettings.From(InImage([])));
        refusal.Message.ShouldContain("set kv.cl");
    }

    [Fact]
    public void A_container_with_an_IPv6_address_is_warned_until_its_environment_binds_that_family()
    {
        var environment = new Dictionary<string, string>();
        environment["KV__CLUSTER__SECRET"] = environment["KV__CLIENTS__PASSWORD"] = Secret;
        environment["AKKA__REMOTE__DOT_NETTY__TCP__PUBLIC_HOSTNAME"] = "fd00::3";
        PeerPort.Warnings(InImage(environment)).ShouldHaveSingleItem().ShouldEndWith("tcp.hostname to \"::\"");

        environment["AKKA__REMOTE__DOT_NETTY__TCP__HOSTNAME"] = "::";
        environment["KV__GATEWAY__HOST"] = environment["KV__WEB__HOST"] = "::";

        var config = InImage(environment);
        PeerPort.Warnings(config).ShouldBeEmpty();
        NodeSettings.From(config).Gateway!.Host.ShouldBe("::");
        $"{WebSettings.From(config)!.EndPoint}".ShouldBe("[::]:8080");
    }

    private static Config PodConfiguration(string file = "kubernetes.yml")
    {
        var manifest = File.ReadAllText(Path.Combine(Repository.Root, "ops", file));
        var environment = Variables().Matches(manifest).ToDictionary(
            static v => v.Groups["name"].Value,
            static v => v.Groups["value"] is { Success: true } value ? value.Value.Trim() : Secret);
        // Kubernetes wants text, and YAML takes a bare number for one.
        foreach (var (name, value) in environment)
        {
            int.TryParse(value, out _).ShouldBeFalse($"{name} needs quotes");
            environment[name] = value.Trim('"');
        }
        environment["KV__NODE__NAME"] = "kvstore-0";
        environment["AKKA__REMOTE__DOT_NETTY__TCP__PUBLIC_HOSTNAME"] = "192.0.2.1";
        environment["KV__ZONE"] = "eu-west-1a";
        environment.ShouldContainKey("KV__CLUSTER__SECRET");

        return InImage(environment);
    }

    private static Config InImage(Dictionary<string, string> environment)
    {
        foreach (var line in File.ReadLines(Path.Combine(Repository.Root, "Dockerfile")))
        {
            if (line.Split(' ', '=') is ["ENV", var name, var value])
                environment.TryAdd(name, value);
        }
        return ConfigurationFactory.ParseString(HostConfiguration.Load(ImageArguments(), environment));
    }

    private static NodeArguments ImageArguments()
    {
        var words = ImageContainer.EntryArguments;
        words.Where(static (_, i) => i % 2 == 1).ShouldAllBe(static word => word == "--set");
        return new NodeArguments(null, null, null, null, [], [.. words[1..].Where(static (_, i) => i % 2 == 1)]);
    }

    // A key of the ConfigMap, or a variable of the container.
    [GeneratedRegex(
        @" (?<name>(KV|AKKA)__\w+)((\s+value)?: (?<value>.+)|\s+valueFrom:)",
        RegexOptions.ExplicitCapture,
        matchTimeoutMilliseconds: 1000)]
    private static partial Regex Variables();
}
