using System.Text;
using KvStore.Commands.Sessions;

namespace KvStore.Commands.Users;

/// <summary>
/// The passwords among the rules of a user. To hash one, or to compare it with a hash, takes a tenth of a second, so it
/// is done outside of the store's turn, before the rules are applied.
/// </summary>
internal sealed class Passwords(IReadOnlyList<string> modifiers, IReadOnlyList<Credential> present) : IOutsideWork
{
    private const int DigestBytes = 32;

    private readonly Dictionary<string, Credential?> _found = new(StringComparer.Ordinal);
    private volatile bool _isOver;

    public bool IsOver => _isOver;

    public TimeSpan Rest => TimeSpan.Zero;

    /// <summary>True where there is anything to be done.</summary>
    public static bool AreIn(IEnumerable<string> modifiers) => modifiers.Any(IsSlow);

    /// <summary>What a modifier means by a password; null for one to remove that the user does not have.</summary>
    public Credential? Of(string modifier) => _found.GetValueOrDefault(modifier);

    public void Run()
    {
        foreach (var modifier in modifiers.Where(IsSlow))
        {
            if (!_found.ContainsKey(modifier))
                _found[modifier] = Find(modifier) ?? Make(modifier);
        }
        _isOver = true;
    }

    private static bool IsSlow(string modifier) =>
        modifier is ['>' or '<', ..]
        || (modifier is ['#' or '!', ..] && Credential.IsHexadecimal(modifier[1..], DigestBytes));

    // One password has one hash, however often it is given: else to take it away would leave another.
    private Credential? Find(string modifier)
    {
        var text = modifier[1..];
        var isDigest = modifier[0] is '#' or '!';
        return present.Concat(_found.Values.OfType<Credential>())
            .FirstOrDefault(c => isDigest ? c.VerifyDigest(text) : c.Verify(Encoding.Latin1.GetBytes(text)));
    }

    private static Credential? Make(string modifier) => modifier[0] switch
    {
        '>' => Credential.Of(Encoding.Latin1.GetBytes(modifier[1..])),
        '#' => Credential.OfDigest(modifier[1..]),
        _ => null,
    };
}
