using System.Globalization;
using System.Text;
using KvStore.Core;
using KvStore.Core.Log.Reading;
using KvStore.Core.Replication.Messages;

namespace KvStore.Node.Disk;

/// <summary>
/// Whose data folder it is. The file <c>identity</c> is text, so that an operator can read it:
/// <code>
///   kvstore data folder
///   version 1
///   replica 0123456789abcdef
///   crc32c 01234567
/// </code>
/// The checksum, in hexadecimal like the id, is of everything before its line. A folder outside the default group has
/// version 2 and a line <c>group NAME</c> before the checksum, so a release without groups refuses it.
/// </summary>
/// <param name="Replica">The replica's id, which every file of the folder carries.</param>
/// <param name="IsNew">True when this start gave it: the folder has never been used.</param>
public sealed partial record FolderIdentity(ReplicaId Replica, bool IsNew)
{
    /// <summary>Of the folder's layout. A folder of a later one is refused.</summary>
    public const int Version = 2;

    internal const string Name = "identity";
    private const string Title = "kvstore data folder";

    /// <summary>What is behind the last line feed is a line too.</summary>
    private const int LineCount = 5;

    /// <summary>An identity is about 80 bytes; a file longer than this is none, and not read to its end.</summary>
    private const int MaxBytes = 4096;

    /// <summary>The group whose data the folder stores.</summary>
    public string Group { get; init; } = SlotMap.DefaultGroup;

    /// <summary>Whether a folder has an identity; false if this user cannot look into it.</summary>
    public static bool Exists(string folder) => Locate(folder) is not null;

    /// <summary>When a folder got its identity, in UTC; null if it has none.</summary>
    public static DateTime? CreatedAt(string folder) =>
        Locate(folder) is { } path ? File.GetLastWriteTimeUtc(path) : null;

    /// <summary>Reads a folder's identity, and changes nothing; null if the folder has never been used.</summary>
    /// <exception cref="DataFolderException">
    /// It is of a later version. Or it is unreadable, missing or damaged, and has no usable copy.
    /// </exception>
    public static FolderIdentity? Find(string folder)
    {
        try
        {
            if (File.Exists(Path.Combine(folder, Name)))
                return ReadEither(folder);
            // Without a log, a copy is only left over from a folder that was emptied.
            if (LogFiles(folder).FirstOrDefault() is not { } file)
                return null;
            return FindCopy(folder) ?? throw new DataFolderException(
                $"The data folder {folder} has {file} but no file 'identity': restore that file from a copy.");
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw Unusable(folder, error);
        }
    }

    internal static FolderIdentity ReadOrCreate(FileDisk disk, ReplicaId fresh, string group) =>
        Find(disk.Folder) ?? Write(disk, new(fresh, IsNew: true) { Group = group });

    /// <summary>Gives an identity to a folder that has a log but none.</summary>
    internal static void Adopt(FileDisk disk, ReplicaId writer, string group)
    {
        if (!Exists(disk.Folder))
            Write(disk, new(writer, IsNew: false) { Group = group });
    }

    private static FolderIdentity Write(FileDisk disk, FolderIdentity identity)
    {
        try
        {
            disk.WriteAtomically(Name, identity.Format());
            return identity;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw Unusable(disk.Folder, error);
        }
    }

    // In another group the node would discard its data, and load that group's.
    internal void ThrowIfNotOf(string group, string folder)
    {
        if (group != Group)
        {
            throw new DataFolderException(
                $"The data folder {folder} belongs to group '{Group}', but the node is configured for group '{group}': set kv.group = {Group}. Only if other nodes of that group serve its data, you can also move the folder aside.");
        }
    }

    // Null if the file is damaged.
    private static FolderIdentity? Read(string folder, string name)
    {
        var path = Path.Combine(folder, name);
        if (new FileInfo(path).Length > MaxBytes)
            return null;
        var lines = File.ReadAllText(path, Encoding.Latin1).Split('\n');
        if (lines.Length < LineCount
            || lines[0] != Title
            || !TryValue(lines[1], "version ", out var number)
            || !int.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out var version))
            return null;
        if (version > Version)
        {
            throw new DataFolderException(
                $"The data folder {folder} has layout version {version}, but this release supports versions up to {Version}: use the newer release that wrote it.");
        }
        if (!TryValue(lines[2], "replica ", out var id)
            || !ulong.TryParse(id, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var replica))
            return null;
        var identity = new FolderIdentity(new ReplicaId(replica), IsNew: false)
        {
            Group = TryValue(lines[3], "group ", out var group) ? group.ToString() : SlotMap.DefaultGroup,
        };
        return string.Join('\n', lines) == Encoding.ASCII.GetString(identity.Format()) ? identity : null;
    }

    private static bool TryValue(string line, string name, out ReadOnlySpan<char> value)
    {
        value = line.StartsWith(name, StringComparison.Ordinal) ? line.AsSpan(name.Length) : default;
        return !value.IsEmpty;
    }

    private byte[] Format()
    {
        var (version, group) = Group == SlotMap.DefaultGroup ? (1, "") : (Version, $"group {Group}\n");
        var text = string.Create(
            CultureInfo.InvariantCulture, $"{Title}\nversion {version}\nreplica {Replica:x16}\n{group}");
        var crc = Crc32c.Of(Encoding.ASCII.GetBytes(text));
        return Encoding.ASCII.GetBytes(string.Create(CultureInfo.InvariantCulture, $"{text}crc32c {crc:x8}\n"));
    }

    private static DataFolderException Unusable(string folder, Exception error) =>
        new($"The identity of the data folder {folder} can't be read or written: {error.Message}", error);

    private static DataFolderException Damaged(string folder) =>
        new(
            $"The file 'identity' of the data folder {folder} is damaged: restore it from a copy. "
            + Recovery.LastResort);
}
