namespace KvStore.Simulator.Clients.Generators;

/// <summary>Draws transactions and scripts on several keys: appends to lists, and transfers in a bank.</summary>
internal sealed class MultiKeyCommands(Ingredients of)
{
    /// <summary>Lists that are only appended to and read whole.</summary>
    public const string Log = "log:";

    /// <summary>Counters whose sum is 0 for each hash tag.</summary>
    public const string Account = "account:";

    private const int Accounts = 4;

    /// <summary>So few lists are in use at a time that most transactions conflict.</summary>
    private const int OpenLogs = 3;

    /// <summary>The oldest list is then given up for a new one, which keeps the reads short.</summary>
    private const int RoundsPerLog = 16;

    private int _rounds;

    private RoundKind Atomic => of.Below(2) == 0 ? RoundKind.Transaction : RoundKind.Script;

    public Round DrawRound() => of.Below(10) switch
    {
        < 6 => OnLogs(),
        < 8 => Transfer(Ingredients.Text(1 + of.Below(100))),
        8 => new(RoundKind.Pipeline, [["MGET", .. AllAccounts()]]),
        _ => new(Atomic, [.. AllAccounts().Select(static account => (string[])["GET", account])]),
    };

    /// <summary>A read of a whole list.</summary>
    public string[] DrawRead() => ["LRANGE", LogKey(), "0", "-1"];

    private Round OnLogs()
    {
        _rounds++;
        string[][] commands =
        [
            .. Enumerable.Range(0, 1 + of.Below(4))
                .Select(_ => of.Below(2) == 0 ? DrawRead() : ["RPUSH", LogKey(), of.Value().TrimEnd('.')]),
        ];
        return new(commands.Length == 1 ? RoundKind.Pipeline : Atomic, commands);
    }

    private Round Transfer(string amount) => new(
        Atomic,
        [["DECRBY", AccountKey(of.Below(Accounts)), amount], ["INCRBY", AccountKey(of.Below(Accounts)), amount]]);

    private IEnumerable<string> AllAccounts() => Enumerable.Range(0, Accounts).Select(AccountKey);

    private string AccountKey(int number) => of.Tagged(Account + Ingredients.Text(number));

    private string LogKey() => of.Tagged(Log + Ingredients.Text((_rounds / RoundsPerLog) + of.Below(OpenLogs)));
}
