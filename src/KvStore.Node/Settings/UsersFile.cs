using KvStore.Commands.Sessions;

namespace KvStore.Node;

/// <summary>The file that <c>kv.clients.acl-file</c> names.</summary>
internal sealed class UsersFile(string path) : IUsersFile
{
    public IReadOnlyList<string> Read() => UserFile.ReadLines(path);

    public void Write(IReadOnlyList<string> lines) => TextFile.Replace(path, lines);
}
