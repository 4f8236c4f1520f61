using System.Text;
using KvStore.Commands.Execution;
using KvStore.Commands.Sessions;
using KvStore.Commands.Users;

namespace KvStore.Commands.Forwarding;

/// <summary>The users that forwarded requests name, each parsed once from the rules that travel with it.</summary>
internal sealed class ForwardedUsers(CommandTable table)
{
    /// <summary>Parsed users are kept up to this number, and then parsed again.</summary>
    private const int MaxUsers = 1024;

    private const string Unlimited = "~* &* +@all";

    private readonly Dictionary<(string Name, string Rules), User> _users = [];

    public User Find(ReadOnlySpan<byte> name, ReadOnlySpan<byte> rules)
    {
        var key = (
            Name: Encoding.Latin1.GetString(name), Rules: rules.IsEmpty ? Unlimited : Encoding.Latin1.GetString(rules));
        if (_users.TryGetValue(key, out var user))
            return user;
        if (_users.Count >= MaxUsers)
            _users.Clear();
        return _users[key] = new User(key.Name, RuleBuilder.Read(table, key.Rules, []));
    }
}
