using System.Collections;
using System.Security.Cryptography;
using System.Text;
using KvStore.Host.Configuration;
using KvStore.Hosting.Configuration;
using KvStore.Node;
using KvStore.Node.Disk;

namespace KvStore.Host.Local;

/// <summary>
/// Where <c>local</c> keeps the data and the logs of its nodes: in the user's folder for what programs remember, so
/// that it is the same one from wherever it is started, unless the user has set another.
/// </summary>
internal static class LocalFolder
{
    private const string Setting = "kv.data-folder";
    private const string Variable = "KV__DATA_FOLDER";

    /// <summary>Finds the folder, and checks the settings once for all nodes.</summary>
    /// <param name="set">What the user has set; becomes what each node is told, with the folder's full path.</param>
    /// <param name="environment">The variables of the process.</param>
    /// <param name="current">The working directory.</param>
    /// <param name="note">A line for the user about the choice; null for none.</param>
    /// <exception cref="NodeSettingsException">A setting is out of its range.</exception>
    public static string Choose(
        ref IReadOnlyList<string> set, IDictionary environment, string current, out string? note)
    {
        var own = Default(environment);
        // Earlier releases kept the data in the working directory. Starting empty would look like losing it.
        var earlier = Path.Combine(current, "data");
        var usual = !HasData(own) && HasData(earlier) ? earlier : own;
        IReadOnlyList<string> all = environment.Contains(Variable) ? set : [Set(usual), .. set];
        var config = ConfigurationFactory.ParseString(
            HostConfiguration.Load(new NodeArguments(null, null, null, null, [], all), environment));
        _ = NodeSettings.From(config);
        var folder = Path.GetFullPath(config.GetString(Setting)!);
        set = [.. set.Where(static one => !one.StartsWith(Setting + "=", StringComparison.Ordinal)), Set(folder)];
        note = usual == earlier && folder == earlier
            ? $"using ./data, where an earlier release kept its data; to use it from any directory, move it to {own}"
            : null;
        return folder;
    }

    /// <summary>Creates a cluster secret in the folder, unless it has one. Returns the setting that names it.</summary>
    /// <exception cref="DataFolderException">The folder cannot be written.</exception>
    public static string ShareSecret(string folder)
    {
        var path = Path.Combine(folder, "cluster.secret");
        try
        {
            if (new FileInfo(path) is not { Exists: true, Length: > 0 })
            {
                PrivateFiles.CreateFolder(folder);
                using var file = PrivateFiles.Open(path, new() { Mode = FileMode.Create, Access = FileAccess.Write });
                file.Write(Encoding.ASCII.GetBytes(RandomNumberGenerator.GetHexString(64)));
            }
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new DataFolderException($"cannot create the cluster's secret {path}: {error.Message}", error);
        }
        return $"{PeerPort.Secret}-file=\"{NodeConfiguration.Escape(path)}\"";
    }

    private static bool HasData(string folder) => FolderIdentity.Exists(Path.Combine(folder, "n1"));

    private static string Set(string folder) => $"{Setting}=\"{NodeConfiguration.Escape(folder)}\"";

    private static string Default(IDictionary environment)
    {
        if (environment["XDG_STATE_HOME"] is not string { Length: > 0 } state)
            state = Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".local", "state");
        return Path.Combine(state, "kvstore", "local");
    }
}
