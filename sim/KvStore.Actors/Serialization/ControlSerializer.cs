using System.Runtime.Serialization;

namespace KvStore.Actors.Serialization;

/// <summary>
/// Messages that the engine itself handles or that wrap other messages; number 16.
/// <code>
/// manifest  message                 body
/// PP K      PoisonPill, Kill        empty
/// ID        Identify                payload
/// AID       ActorIdentity           payload path
/// SS        Status.Success          payload
/// SF        Status.Failure          text text         (type and message of the cause)
/// SEL       ActorSelectionMessage   count text* payload
/// REF       a reference             path
/// payload = 0 | 1 number(int32) manifest(text) length(int32) bytes
/// text    = length (7-bit groups) UTF-8, path = text
/// </code>
/// </summary>
internal sealed class ControlSerializer(
    ExtendedActorSystem system, Serialization serialization) : SerializerWithStringManifest(system)
{
    internal static readonly Type[] Types =
    [
        typeof(PoisonPill), typeof(Kill), typeof(Identify), typeof(ActorIdentity), typeof(Status.Success), typeof(Status.Failure),
        typeof(ActorSelectionMessage), typeof(IActorRef),
    ];

    /// <summary>A payload may hold a payload: this deep and no deeper, or a hostile frame ends the stack.</summary>
    private const int MaxDepth = 16;

    [ThreadStatic]
    private static int t_depth;

    public override int Identifier => 16;

    public override string Manifest(object o) => o switch
    {
        PoisonPill => "PP",
        Kill => "K",
        Identify => "ID",
        ActorIdentity => "AID",
        Status.Success => "SS",
        Status.Failure => "SF",
        ActorSelectionMessage => "SEL",
        IActorRef => "REF",
        _ => throw new ArgumentException($"{o.GetType()} is no control message.", nameof(o)),
    };

    public override byte[] ToBinary(object obj)
    {
        var writer = new ByteWriter(WireFields.UsualBytes);
        switch (obj)
        {
            case Identify identify:
                WritePayload(writer, identify.MessageId);
                break;
            case ActorIdentity identity:
                WritePayload(writer, identity.MessageId);
                WriteRef(writer, identity.Subject);
                break;
            case Status.Success success:
                WritePayload(writer, success.Status);
                break;
            case Status.Failure failure:
                writer.LongText(failure.Cause.GetType().FullName ?? failure.Cause.GetType().Name);
                writer.LongText(failure.Cause.Message);
                break;
            case ActorSelectionMessage selection:
                writer.Int32(selection.Elements.Count);
                foreach (var element in selection.Elements)
                    writer.LongText(element);
                WritePayload(writer, selection.Message);
                break;
            case IActorRef actor:
                WriteRef(writer, actor);
                break;
        }
        return writer.ToArray();
    }

    public override object FromBinary(byte[] bytes, string manifest)
    {
        var reader = ByteReader.OfSpan(bytes, "control message");
        try
        {
            return Read(ref reader, manifest);
        }
        catch (Exception e) when (e is FormatException or ArgumentException or InvalidCastException)
        {
            throw new SerializationException($"The bytes are no '{manifest}'.", e);
        }
    }

    private object Read(ref ByteReader reader, string manifest) => manifest switch
    {
        "PP" => PoisonPill.Instance,
        "K" => Kill.Instance,
        "ID" => new Identify(RequirePayload(ref reader)),
        "AID" =>
            new ActorIdentity(
                RequirePayload(ref reader), ReadRef(ref reader) is var subject and not Nobody ? subject : null),
        "SS" => new Status.Success(ReadPayload(ref reader)),
        "SF" => new Status.Failure(new RemoteException(reader.LongText(), reader.LongText())),
        "SEL" => ReadSelection(ref reader),
        "REF" => ReadRef(ref reader),
        _ => throw new SerializationException($"Unknown manifest '{manifest}' of a control message."),
    };

    private ActorSelectionMessage ReadSelection(ref ByteReader reader)
    {
        var count = reader.Int32();
        if (count < 0 || count > reader.Remaining)
            throw new SerializationException($"A selection of {count} elements does not fit into its frame.");
        var elements = new string[count];
        for (var i = 0; i < count; i++)
            elements[i] = reader.LongText();
        return new ActorSelectionMessage(RequirePayload(ref reader), elements);
    }

    private static void WriteRef(ByteWriter writer, IActorRef? actor) =>
        writer.LongText(actor is null ? "" : Serialization.SerializedActorPath(actor));

    private IActorRef ReadRef(ref ByteReader reader) => serialization.DeserializeActorRef(reader.LongText());

    private void WritePayload(ByteWriter writer, object? payload)
    {
        writer.Flag(payload is not null);
        if (payload is null)
            return;
        var serializer = serialization.FindSerializerFor(payload);
        var bytes = serializer.ToBinary(payload);
        writer.Int32(serializer.Identifier);
        writer.LongText(Serialization.ManifestFor(serializer, payload));
        writer.Int32(bytes.Length);
        writer.Rest(bytes);
    }

    private object RequirePayload(ref ByteReader reader) =>
        ReadPayload(ref reader) ?? throw new SerializationException("A payload is missing.");

    private object? ReadPayload(ref ByteReader reader)
    {
        if (!reader.Flag())
            return null;
        var identifier = reader.Int32();
        var manifest = reader.LongText();
        var length = reader.Int32();
        if (length < 0 || length > reader.Remaining)
            throw new SerializationException($"A payload of {length} bytes does not fit into its frame.");
        if (t_depth >= MaxDepth)
            throw new SerializationException($"Payloads are nested more than {MaxDepth} deep.");
        t_depth++;
        try
        {
            return serialization.Deserialize(reader.Take(length).ToArray(), identifier, manifest);
        }
        finally
        {
            t_depth--;
        }
    }
}

/// <summary>A failure on another node: its type and message, since the exception itself stays there.</summary>
public sealed class RemoteException(string typeName, string message) : AkkaException($"{typeName}: {message}")
{
    /// <summary>The exception's type over there.</summary>
    public string TypeName { get; } = typeName;
}
