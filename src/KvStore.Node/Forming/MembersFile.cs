using System.Text;
using KvStore.Engine.Seam;
using KvStore.Node.Disk;

namespace KvStore.Node.Forming;

/// <summary>
/// The addresses of the members that are not seeds, so that restarted nodes find each other while the seeds are down.
/// It is only a hint, and applies only to the same address and seeds: a copy of the folder must not call its origin.
/// <code>
/// file := "1 " own address (" " seed)* LF (address LF)*
/// </code>
/// </summary>
internal sealed class MembersFile(FileDisk disk, Address self, IReadOnlyList<Address> seeds)
{
    public const string Name = "members";

    private readonly string _header = $"1 {self} {string.Join(' ', seeds)}";

    /// <summary>The seeds that the next start has too.</summary>
    public IReadOnlyList<Address> Seeds => seeds;

    /// <summary>Empty if the file is missing, unreadable or of another configuration.</summary>
    public IReadOnlyList<Address> Read()
    {
        var path = disk.PathOf(Name);
        try
        {
            // A line without its line feed was cut, and may name another port.
            var lines = File.Exists(path) ? File.ReadAllText(path).Split('\n')[..^1] : [];
            return lines.FirstOrDefault() == _header
                ? [.. lines.Skip(1).Take(KnownMembers.MaxAddresses).Select(Parse).OfType<Address>()]
                : [];
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }

    public void Write(IEnumerable<Address> members) => disk.WriteHint(
        Name, Encoding.UTF8.GetBytes($"{_header}\n{string.Concat(members.Select(static m => $"{m}\n"))}"));

    private static Address? Parse(string line) =>
        Address.TryParse(line, out Address? address) && address.Port is > 0 ? address : null;
}
