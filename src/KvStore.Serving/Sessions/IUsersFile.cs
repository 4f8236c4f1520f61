namespace KvStore.Serving.Sessions;

/// <summary>
/// The file of ACL SAVE and ACL LOAD, a user in each line. Used on any thread; throws as files do.
/// </summary>
public interface IUsersFile
{
    /// <summary>Its lines.</summary>
    IReadOnlyList<string> Read();

    /// <summary>Puts other lines in their place, all of them or none.</summary>
    void Write(IReadOnlyList<string> lines);
}
