using System.Collections;
using System.Text.Json;
using KvStore.Host.Configuration;
using KvStore.Host.RedisConf;

namespace KvStore.Host.Tests.Configuration;

/// <summary>The image's environment and entry point, with a temporary folder as the volume.</summary>
internal sealed class ImageContainer : IDisposable
{
    public ImageContainer()
    {
        foreach (var line in File.ReadLines(Path.Combine(Repository.Root, "Dockerfile")))
        {
            if (line.Split(' ', '=') is ["ENV", var name, var value])
                Variables[name] = value;
        }
    }

    /// <summary>The arguments that the entry point's last line puts before a container's command.</summary>
    public static string[] EntryArguments =>
        File.ReadLines(Path.Combine(Repository.Root, "ops", "image-entrypoint.sh")).Last().Split(' ')[2..^1];

    public RedisConfFolder Volume { get; } = new();

    public Hashtable Variables => Volume.Variables;

    public IReadOnlyList<string> Warnings { get; private set; } = [];

    public void Dispose() => Volume.Dispose();

    public Config Load(params string[] command)
    {
        var folder = JsonSerializer.Serialize(Volume.PathOf("."));
        var words = EntryArguments.Select(word => word.Replace("/data", folder, StringComparison.Ordinal));
        var (others, flags) = RedisFlags.Extract([.. words, .. command]);
        var parsed = Commands.Create(flags).Parse(others);
        parsed.Errors.ShouldBeEmpty();
        var file = parsed.GetValue<FileInfo?>("--config")?.ToString();
        var arguments = new NodeArguments(file, null, null, null, [], parsed.GetValue<string[]>("--set")!)
        {
            RedisFlags = flags,
            IsRedisServer = parsed.GetValue<bool>(RedisFlags.ServerOption),
        };
        var flat = HostConfiguration.Load(arguments, Variables, out var chosen);
        Warnings = chosen.Warnings;
        return ConfigurationFactory.ParseString(flat);
    }
}
