using KvStore.Commands.Sessions;

namespace KvStore.Node;

/// <summary>The file that <c>kv.clients.acl-file</c> names, or the lines of <c>kv.clients.initial-users</c>.</summary>
internal sealed class UsersFile(string? path, IReadOnlyList<string>? inline = null) : IUsersFile
{
    public const string PathSetting = "kv.clients.acl-file";
    public const string InlineSetting = "kv.clients.initial-users";

    /// <summary>Its name in messages.</summary>
    public string Name => path is null ? InlineSetting : $"{PathSetting} '{path}'";

    /// <summary>Null if neither is set.</summary>
    public static UsersFile? Of(NodeSettings settings) => settings is { UsersFile: null, InitialUsers: null }
        ? null
        : new(settings.UsersFile, settings.InitialUsers);

    public IReadOnlyList<string> Read() => path is null ? inline ?? [] : UserFile.ReadLines(path);

    public void Write(IReadOnlyList<string> lines) =>
        TextFile.Replace(path ?? throw new IOException($"{InlineSetting} is not a file; set {PathSetting}"), lines);
}
