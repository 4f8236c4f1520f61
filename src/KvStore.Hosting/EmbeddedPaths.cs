using KvStore.Backup.Storage;
using KvStore.Core.Log;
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
        $"{PeerTls}.trusted-certificates-path", "kv.gateway.unix-socket", "kv.archive.folder",
        $"{PeerTls}.client-certificate.path", $"{PeerTls}.client-certificate.key-path",
    ];

    public static string? Locate(string? path, string? contentRoot) =>
        string.IsNullOrEmpty(path) || contentRoot is null || Path.Exists(path) || ObjectStore.IsBucket(path)
            ? path
            : Path.Combine(contentRoot, path);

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
                : FindNodes(path, all.GetString("kv.node.name", "")!).Any() ? path
                : Path.Combine(contentRoot, path);
            if (located != path)
                yield return (setting, located);
        }
    }

    /// <summary>The data folder as seen from the working directory and from the content root.</summary>
    public static string[] DataFolders(HoconObject chosen, string? contentRoot)
    {
        var path = chosen.WithFallback(NodeConfiguration.Reference).GetString(DataFolder, "")!;
        return [path, Path.Combine(contentRoot ?? "", path)];
    }

    /// <summary>Warns of data that the node ignores because of its location or its name.</summary>
    public static void WarnOfUnusedData(RunningNode node, NodePlan plan)
    {
        var (endpoints, log) = (node.Store.Endpoints, node.Store.System.Log);
        if (endpoints.DataFolder is not { } own)
            return;
        var folders = plan.DataFolders.Select(static path => Path.GetFullPath(Path.Combine(path, ".")))
            .Where(Directory.Exists).DistinctBy(ResolveLinks, StringComparer.Ordinal).ToList();
        var (used, name) = (ResolveLinks(own), plan.Config.GetString("kv.node.name"));
        foreach (var unused in folders.Select(folder => FindNodes(folder, name).ToList())
            .Where(nodes => nodes.TrueForAll(other => ResolveLinks(other) != used)).SelectMany(static nodes => nodes))
        {
            log.Warning("{0}", $"this node uses {own}, so it ignores the data in {unused}. "
                + "Set DataFolder to an absolute path to choose between them");
        }
        var isFirstSeed = node.Config.GetStringList("akka.cluster.seed-nodes") is [var first, ..]
            && first.EndsWith($"@{endpoints.Remoting}", StringComparison.Ordinal);
        if (name == NameClaim.DefaultName || !(isFirstSeed || node.StartsAlone))
            return;
        foreach (var unused in folders.Select(static path => Path.Combine(path, NameClaim.DefaultName)).Where(HasData))
        {
            log.Warning("{0}", $"this node is named '{name}', so it ignores the data in {unused}. "
                + "To continue with that data, stop all nodes, move their other folders away, and name this one "
                + $"'{NameClaim.DefaultName}'. Move that folder away if no node needs it");
        }
    }

    // With discovery, an unnamed node has added a suffix to its name.
    private static IEnumerable<string> FindNodes(string folder, string name)
    {
        var suffixed = name == NameClaim.DefaultName && Directory.Exists(folder)
            ? Directory.GetDirectories(folder, $"{name}-????????", new EnumerationOptions())
            : [];
        return suffixed.Prepend(Path.Combine(folder, name)).Where(HasData);
    }

    // A damaged or unreadable folder counts, so that the node reports it instead of starting empty elsewhere.
    private static bool HasData(string folder)
    {
        try
        {
            return Directory.Exists(folder) && new DirectoryInfo(folder).EnumerateFiles().Any(static file =>
                file.Name == "identity" || LogFormat.TrySegment(file.Name, out _)
                || LogFormat.TrySnapshot(file.Name, out _));
        }
        catch (UnauthorizedAccessException)
        {
            return true;
        }
    }

    // A content root is often a link to the working directory.
    private static string ResolveLinks(string path)
    {
        if (new DirectoryInfo(path) is not { Parent: { } parent } folder)
            return path;
        var entry = Path.Combine(ResolveLinks(parent.FullName), folder.Name);
        return Directory.Exists(entry) && Directory.ResolveLinkTarget(entry, returnFinalTarget: false) is { } target
            ? ResolveLinks(target.FullName)
            : entry;
    }
}
