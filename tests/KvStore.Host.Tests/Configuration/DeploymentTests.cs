using System.Text.Json;
using System.Text.RegularExpressions;
using KvStore.Host.Configuration;
using KvStore.Node;

namespace KvStore.Host.Tests.Configuration;

/// <summary>What the image and the Kubernetes manifest tell a node is a configuration with which it starts.</summary>
public sealed partial class DeploymentTests
{
    private const string Secret = "a secret of more than thirty-two characters";

    [Fact]
    public void A_pod_has_all_that_a_node_in_the_image_asks_for()
    {
        var manifest = File.ReadAllText(Path.Combine(Root(), "ops", "kubernetes.yml"));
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
        environment.ShouldContainKey("KV__CLUSTER__SECRET");

        var config = ConfigurationFactory.ParseString(HostConfiguration.Load(ImageArguments(), environment));
        NodeSettings.From(config).Gateway!.Host.ShouldBe("0.0.0.0");
    }

    [Fact]
    public void A_container_without_secrets_is_told_what_it_lacks()
    {
        var refusal = Should.Throw<Exception>(() => NodeSettings.From(ConfigurationFactory.ParseString(
            HostConfiguration.Load(ImageArguments(), new Dictionary<string, string>()))));
        refusal.Message.ShouldContain("set kv.cl");
    }

    private static NodeArguments ImageArguments()
    {
        var line = File.ReadLines(Path.Combine(Root(), "Dockerfile"))
            .Single(static l => l.StartsWith("ENTRYPOINT ", StringComparison.Ordinal));
        var words = JsonSerializer.Deserialize<string[]>(line["ENTRYPOINT ".Length..])!;
        words[1..].Where(static (_, i) => i % 2 == 1).ShouldAllBe(static word => word == "--set");
        return new NodeArguments(null, null, null, null, [], [.. words[2..].Where(static (_, i) => i % 2 == 1)]);
    }

    private static string Root()
    {
        var folder = AppContext.BaseDirectory;
        while (!File.Exists(Path.Combine(folder, "KvStore.sln")))
            folder = Path.GetDirectoryName(folder)!;
        return folder;
    }

    [GeneratedRegex(
        @"- name: (?<name>(KV|AKKA)__\S+)\s+(value: (?<value>.+)|valueFrom:)",
        RegexOptions.ExplicitCapture,
        matchTimeoutMilliseconds: 1000)]
    private static partial Regex Variables();
}
