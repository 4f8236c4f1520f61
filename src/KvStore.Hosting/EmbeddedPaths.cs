using KvStore.Hocon;
using KvStore.Hosting.Configuration;
using KvStore.Hosting.Startup;
using KvStore.Node.Disk;

namespace KvStore.Hosting;

/// <summary>
/// Finds an embedded node's files. A relative path starts at the host's content root, unless its target exists in the
/// working directory, where releases up to 0.4.0 put it.
/// </summary>
internal static class EmbeddedPaths
{
    private const string DataFolder = "kv.data-folder";
    private const string PeerTls = "akka.remote.dot-netty.tcp.ssl";

    private static readonly string[] Settings =
    [
        DataFolder, "kv.backup.folder", "kv.clients.password-file", "kv.clients.acl-file", "kv.cluster.secret-file",
        "kv.cluster.accepted-secret-file", "kv.gateway.tls.certificate-path", "kv.gateway.tls.key-path",
        "kv.gateway.tls.trusted-certificates-path", $"{PeerTls}.certificate.path", $"{PeerTls}.certificate.key-path",
        $"{PeerTls}.trusted-certificates-path",
    ];

    public static string? Locate(string? path, string? contentRoot) =>
        string.IsNullOrEmpty(path) || contentRoot is null || Path.Exists(path) ? path : Path.Combine(contentRoot, path);

    /// <summary>The settings whose paths move to the content root, with their new values.</summary>
    public static IEnumerable<(string Setting, string Path)> Relocate(HoconObject chosen, string? contentRoot)
    {
        if (contentRoot is null || Path.GetRelativePath(contentRoot, ".") == ".")
            yield break;
        var all = chosen.WithFallback(NodeConfiguration.Reference);
        foreach (var setting in Settings)
        {
            var path = all.GetString(setting, "")!;
            var located = setting != DataFolder ? Locate(path, contentRoot)!
                : HasNode(path, all.GetString("kv.node.name", "")!) ? path
                : Path.Combine(contentRoot, path);
            if (located != path)
                yield return (setting, located);
        }
    }

    /// <summary>Warns if a node that can found a database has a name, and so ignores an unnamed node's data.</summary>
    public static void WarnOfUnusedData(RunningNode node)
    {
        var (endpoints, name) = (node.Store.Endpoints, node.Config.GetString("kv.node.name"));
        var isFirstSeed = node.Config.GetStringList("akka.cluster.seed-nodes") is [var first, ..]
            && first.EndsWith($"@{endpoints.Remoting}", StringComparison.Ordinal);
        if (endpoints.DataFolder is not { } own || name == NameClaim.DefaultName || !(isFirstSeed || node.StartsAlone))
            return;
        var unused = Path.GetFullPath(Path.Combine(own, "..", NameClaim.DefaultName));
        if (Directory.Exists(unused))
        {
            node.Store.System.Log.Warning("{0}", $"this node is named '{name}', so it ignores the data in {unused}. "
                + "To continue with that data, stop all nodes, move their other folders away, and name this one "
                + $"'{NameClaim.DefaultName}'. Delete that folder if no node needs it");
        }
    }

    // Applications have folders named "data" too, so only the node's subfolder counts. With discovery, an unnamed node
    // has added a suffix to its name.
    private static bool HasNode(string folder, string name) => Directory.Exists(Path.Combine(folder, name))
        || (name == NameClaim.DefaultName && Directory.Exists(folder)
            && Directory.EnumerateDirectories(folder, $"{name}-????????", new EnumerationOptions()).Any());
}
