namespace KvStore.EndToEnd.Tests.Processes;

/// <summary>A test of Akka.NET's transports; skipped with <c>-p:ActorEngine=Embedded</c>.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class AkkaOnlyFactAttribute : FactAttribute
{
    public AkkaOnlyFactAttribute()
    {
        if (Engine.ActorEngine.Name != "akka")
            Skip = "the nodes run on the embedded engine";
    }
}
