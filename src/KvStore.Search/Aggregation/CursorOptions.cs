using KvStore.Commands.Sessions;
using KvStore.Search.Language;
using KvStore.Search.Model;

namespace KvStore.Search.Aggregation;

/// <summary>The owner and the settings of a cursor.</summary>
/// <param name="User">The only user who may read or delete it.</param>
/// <param name="Schema">The index, whose removal or change ends it.</param>
/// <param name="Alias">The name that the request used for the index.</param>
/// <param name="Count">The rows in each reply.</param>
/// <param name="IdleMs">How long it is kept without a read.</param>
internal sealed record CursorOptions(User User, IndexSchema Schema, string Alias, int Count, int IdleMs)
{
    /// <summary>As in RediSearch, both the default and the cap.</summary>
    public const int MaxIdleMs = 300_000;

    private readonly byte[] _permissions = User.Forwarded.Permissions;

    // {COUNT rows | MAXIDLE milliseconds}
    public static CursorOptions Read(ArgumentReader reader, User user, IndexSchema schema, string alias)
    {
        var (count, idleMs) = (1000, MaxIdleMs);
        while (true)
        {
            if (reader.Take("COUNT"))
                count = reader.Integer("COUNT", 1);
            else if (reader.Take("MAXIDLE")) // redis-py sends a fraction.
                idleMs = (int)Math.Min(MaxIdleMs, reader.Number("MAXIDLE", 1, double.MaxValue));
            else
                return new(user, schema, alias, count, idleMs);
        }
    }

    /// <summary>False also if the owner's permissions have changed, since they decided which rows there are.</summary>
    public bool Admits(User user, string index) => user.Name == User.Name && (index == Alias || index == Schema.Name)
        && user.Forwarded.Permissions.AsSpan().SequenceEqual(_permissions);
}
