using System.Security.Cryptography;
using System.Text;
using KvStore.Commands.Sessions;

namespace KvStore.Commands.Users;

/// <summary>
/// The lines that define users in an ACL file or a configuration. Comments, spacing and their order do not count.
/// </summary>
public sealed class UserSource
{
    private const int FingerprintBytes = 8;

    private readonly Lazy<string> _fingerprint;

    /// <summary>Takes lines in the form of ACL LIST.</summary>
    public UserSource(IEnumerable<string> lines)
    {
        Lines =
        [
            .. lines.Where(static line => line.AsSpan().Trim() is not ([] or ['#', ..]))
                .Select(static line => string.Join(' ', Words(line)))
                .Order(StringComparer.Ordinal),
        ];
        _fingerprint = new(Hash);
    }

    /// <summary>One for each user.</summary>
    public IReadOnlyList<string> Lines { get; }

    /// <summary>The users' names.</summary>
    public IEnumerable<string> Names => Lines.Select(NameOf);

    /// <summary>Identifies the lines in the database. The first use takes a tenth of a second.</summary>
    public string Fingerprint => _fingerprint.Value;

    /// <summary>The name of a line's user; empty if it has none.</summary>
    public static string NameOf(string line) => Words(line) switch
    {
        ["user", var name, ..] => User.NameOf(name),
        [not "user" and var name, ..] => User.NameOf(name),
        _ => "",
    };

    /// <summary>Computes the <see cref="Fingerprint"/> now, so that the store's turn does not have to.</summary>
    public void Prepare() => _ = Fingerprint;

    /// <summary>Whether both have the same lines.</summary>
    public bool IsLike(UserSource other) => Lines.SequenceEqual(other?.Lines ?? [], StringComparer.Ordinal);

    private static string[] Words(string line) => line.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries);

    // The lines may have passwords, so a guess must cost as much as one against a stored password. The salt is fixed,
    // because nodes that have never met must get the same result.
    private string Hash() => Convert.ToHexStringLower(Rfc2898DeriveBytes.Pbkdf2(
        Encoding.UTF8.GetBytes(string.Join('\n', Lines)),
        "KvStore user source"u8,
        Credential.DefaultIterations,
        HashAlgorithmName.SHA512,
        FingerprintBytes));
}
