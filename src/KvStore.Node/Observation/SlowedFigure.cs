using KvStore.Commands.Views.Health;

namespace KvStore.Node.Observation;

/// <summary>The clients that flow control holds for one reason.</summary>
/// <param name="Reason">The name of their wait, such as <c>memory</c>, <c>writes</c> or <c>messages</c>.</param>
/// <param name="Count">Their number.</param>
/// <param name="Clients">The first few, as <c>name@address</c>, with the name cut and percent-encoded.</param>
/// <param name="Awaits">The nodes, or the parts of this one, that set the pace.</param>
public sealed record SlowedFigure(string Reason, int Count, IReadOnlyList<string> Clients, IReadOnlyList<string> Awaits)
{
    /// <summary>Only advice, because waiting is how a healthy node answers overload.</summary>
    internal Concern ToConcern()
    {
        var (cause, remedy) = Reason switch
        {
            "memory" => ("the memory budget", "look for clients that read slowly, or raise kv.limits.buffers"),
            "writes" => ("the write window", "write less, add a group, or check what the window awaits"),
            "messages" => ("the message window", "publish less, or check the nodes that the window awaits"),
            _ => ($"the wait '{Reason}'", "look that reason up under Slowed clients in the manual"),
        };
        var others = Count > Clients.Count ? " and others" : "";
        var problem = $"{(Count == 1 ? "1 client is" : $"{Count} clients are")} slowed by {cause}"
            + (Awaits.Count > 0 ? $", which awaits {string.Join(", ", Awaits)}" : "")
            + (Clients.Count > 0 ? $": {string.Join(", ", Clients)}{others}" : "");
        return new("slowed", problem, $"if this lasts, {remedy}", "clients") { IsAdvice = true };
    }
}
