namespace KvStore.Actors;

/// <summary>The extensions, each created once however many ask for it at the same time.</summary>
internal sealed partial class ActorSystemImpl
{
    private readonly Dictionary<Type, Lazy<object>> _extensions = [];

    public override object RegisterExtension(IExtensionId extension)
    {
        ArgumentNullException.ThrowIfNull(extension);
        Lazy<object>? created;
        lock (_extensions)
        {
            if (!_extensions.TryGetValue(extension.ExtensionType, out created))
            {
                created = new Lazy<object>(() => extension.CreateExtension(this));
                _extensions.Add(extension.ExtensionType, created);
            }
        }
        return created.Value;
    }
}
