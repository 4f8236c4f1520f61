using System.Text;
using KvStore.Commands.Execution;
using KvStore.Commands.Sessions;
using KvStore.Serving.Pipeline;

namespace KvStore.Serving.Families.Connection;

/// <summary>
/// Logs a connection in, for AUTH and HELLO. Where the process knows the right password already it takes no time. Else
/// the connection finds out by itself, and so it does after each wrong password, where it also has to wait: neither a
/// guess nor a first login keeps the store.
/// </summary>
internal static class Login
{
    // Of one connection, three guesses a second; to a person who mistypes it is no wait.
    private static readonly TimeSpan AfterFailure = TimeSpan.FromMilliseconds(300);

    private static ReadOnlySpan<byte> NotInTransactions =>
        "ERR this node can't verify a password for the first time inside a transaction: send AUTH before MULTI"u8;

    /// <summary>
    /// Makes the connection a user's; false where the command is to return, having answered why not, or been suspended.
    /// </summary>
    public static bool TryEnter(ref CommandContext context, ReadOnlySpan<byte> name, ReadOnlySpan<byte> password)
    {
        var session = context.Session;
        var userName = Encoding.Latin1.GetString(name);
        var embedder = session.IsEmbedder && userName == User.Default ? context.Users.FindEmbedder(password) : null;
        var user = embedder ?? context.Users.Find(userName);
        var isRight = user is null ? false : user.Accepts(password);
        if (isRight != true && context.IsNested)
        {
            // In a transaction no client can be kept waiting, so that one wrong guess costs the connection. And the
            // store can't hash.
            session.Closing = true;
            if (isRight is null)
            {
                context.Reply.Error(NotInTransactions);
                return false;
            }
        }
        else if (isRight != true)
        {
            var attempt = session.Continuation as Attempt
                ?? new Attempt(isRight is null ? user!.Rules.Credentials : [], password.ToArray());
            if (!attempt.IsOver)
            {
                context.Suspend(attempt);
                return false;
            }
            // It may have been taken from the user while it was looked at.
            isRight = attempt.IsRight && user?.Accepts(password) == true;
        }
        if (isRight == true && user is { Rules.IsOn: true })
        {
            session.User = user;
            // A transaction ends at the level at which it began.
            if (!context.IsNested)
                session.UpdateLevels();
            return true;
        }
        context.Users.OnLoginFailed(session, userName);
        context.Reply.Error(Errors.WrongPassword);
        return false;
    }

    private sealed class Attempt(IReadOnlyList<Credential> credentials, byte[] password) : IOutsideWork
    {
        private volatile bool _isOver;

        public bool IsRight { get; private set; }

        public bool IsOver => _isOver;

        public TimeSpan Rest => IsRight ? TimeSpan.Zero : AfterFailure;

        public void Run()
        {
            IsRight = credentials.Any(c => c.Verify(password));
            _isOver = true;
        }
    }
}
