using KvStore.Serving.Sessions;

namespace KvStore.Node;

/// <summary>The file that <c>kv.clients.acl-file</c> names.</summary>
internal sealed class UsersFile(string path) : IUsersFile
{
    public const string PathSetting = "kv.clients.acl-file";

    /// <summary>Its name in messages.</summary>
    public string Name => $"{PathSetting} '{path}'";

    /// <summary>Null if none is set.</summary>
    public static UsersFile? Of(NodeSettings settings) => settings.UsersFile is { } file ? new(file) : null;

    public IReadOnlyList<string> Read() => UserFile.ReadLines(path);

    public void Write(IReadOnlyList<string> lines) => TextFile.Replace(path, lines);
}
