namespace KvStore.Search.Model;

/// <summary>A request is refused. The message is the whole error reply.</summary>
internal sealed class SearchException(string message) : Exception(message)
{
    public static SearchException Unsupported(string option) => new($"ERR {option} is not supported");
}
