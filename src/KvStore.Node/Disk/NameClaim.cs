using System.Security.Cryptography;
using System.Text.RegularExpressions;

namespace KvStore.Node.Disk;

/// <summary>
/// The name of a node that uses discovery and was given none. The containers of a scaled service have the same settings
/// and no lasting host name, so the name stays with the data: a node takes a folder that no process uses, or a new one.
/// </summary>
public sealed partial class NameClaim : IDisposable
{
    /// <summary>The name of a node that was given none.</summary>
    public const string DefaultName = "node";

    // Not the folder's own lock, which is released when a spare is placed.
    private readonly IDisposable _lock;

    private NameClaim(DirectoryInfo root, string name)
    {
        Name = name;
        _lock = PrivateFiles.OpenHandle(LockPath(root, name), FileMode.OpenOrCreate, FileShare.None);
    }

    /// <summary>The name of the node and of its folder.</summary>
    public string Name { get; }

    [GeneratedRegex("^node(?:-[0-9a-f]{8})?$", RegexOptions.None, Timeout.Infinite)]
    private static partial Regex Unnamed { get; }

    /// <summary>Claims a name in <c>kv.data-folder</c>.</summary>
    /// <exception cref="DataFolderException">The data folder can't be used.</exception>
    public static NameClaim Take(string dataFolder)
    {
        var root = new DirectoryInfo(dataFolder is "" ? "." : dataFolder);
        try
        {
            // Latest first, since the folders that a scale-down has left are outdated.
            var stored = (root.Exists ? root.GetDirectories() : []).Where(static f => Unnamed.IsMatch(f.Name))
                .OrderByDescending(static f => f.GetFiles().Max(static file => (DateTime?)file.LastWriteTimeUtc));
            return stored.Select(folder => TryClaim(root, folder.Name)).FirstOrDefault(static free => free is not null)
                ?? ClaimNew(root);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new DataFolderException($"The data folder {root.FullName} can't be used: {error.Message}", error);
        }
    }

    /// <summary>Releases the name.</summary>
    public void Dispose() => _lock.Dispose();

    // Random, because nodes with separate volumes must differ too.
    private static NameClaim ClaimNew(DirectoryInfo root)
    {
        FileSync.CreateFolder(root.FullName);
        return new(root, $"{DefaultName}-{RandomNumberGenerator.GetHexString(8, lowercase: true)}");
    }

    private static NameClaim? TryClaim(DirectoryInfo root, string name)
    {
        try
        {
            return new(root, name);
        }
        catch (IOException) when (File.Exists(LockPath(root, name)))
        {
            return null;
        }
    }

    private static string LockPath(DirectoryInfo root, string name) => Path.Combine(root.FullName, $".{name}.lock");
}
