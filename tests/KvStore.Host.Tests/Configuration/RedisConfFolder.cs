using System.Collections;
using KvStore.Host.Configuration;
using KvStore.Host.RedisConf;
using KvStore.Node;

namespace KvStore.Host.Tests.Configuration;

/// <summary>A temporary folder with a redis.conf, which is read as a node reads it.</summary>
internal sealed class RedisConfFolder : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("kvstore");

    public Hashtable Variables { get; } = [];

    /// <summary>The line that makes this Redis's working directory.</summary>
    public string Dir => $"dir '{_folder.FullName}'\n";

    public IReadOnlyList<string> Warnings { get; private set; } = [];

    public void Dispose() => _folder.Delete(recursive: true);

    public string PathOf(string name) => Path.GetFullPath(name, _folder.FullName);

    public string Write(string name, string text = "")
    {
        Directory.CreateDirectory(Path.GetDirectoryName(PathOf(name))!);
        File.WriteAllText(PathOf(name), text);
        return PathOf(name);
    }

    public NodeArguments Arguments(string? text, params string[] flags) =>
        new(text is null ? null : Write("redis.conf", text), null, null, null, [], [])
        {
            RedisFlags = RedisFlags.Extract(["node", .. flags]).Flags,
        };

    public Config Load(string? text, params string[] flags)
    {
        var flat = HostConfiguration.Load(Arguments(text, flags), Variables, out var chosen);
        Warnings = chosen.Warnings;
        return ConfigurationFactory.ParseString(flat);
    }

    public NodeSettings Settings(string? text, params string[] flags) => NodeSettings.From(Load(text, flags));
}
